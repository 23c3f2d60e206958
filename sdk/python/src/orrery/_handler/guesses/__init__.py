"""All the guessing of replays.

The rules are those of the TypeScript library, in handler/guesses/.

It keeps programs working that aren't strict, some of which make the same calls and mean different
things. No guess can serve them all, and each change breaks some of them. So the guesses are frozen:
add none, and tune none. Keys say what a program means.

Begin with `warnings`, which has the message for each guess.
"""
