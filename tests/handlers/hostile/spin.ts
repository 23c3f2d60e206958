/** Never gives its thread back. */
export default {
  name: "spin",
  timeout: "1s",
  grace: "200ms",
  run() {
    while (true);
  },
};
