/** A sandboxed processor of BullMQ that does nothing. */
module.exports = () => Promise.resolve();
