/** Runs in a lab's network, and leads from a port on its loopback to the socket of the stand-in for AWS. */
const { connect, createServer } = require("node:net");
const { pipeline } = require("node:stream");

const [, , port, socket] = process.argv;
createServer((client) => pipeline(client, connect(socket), client, () => {})).listen(Number(port), "127.0.0.1");
