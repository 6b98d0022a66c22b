// One end of a peering stream that does as it is told, with @grpc/grpc-js: a JSON object a line comes on standard input,
// what happens goes to standard output in the same way. Messages are those of ReplicationMessage in the schemas' spelling.
//   peer.js SCHEMAS dial ADDRESS   opens StreamResources there
//   peer.js SCHEMAS accept         prints {"address": "ip:port"}, answers a secret with "stream-" before it, and takes every stream
//   peer.js SCHEMAS accept CERTIFICATE KEY   the same under TLS, as a server that selects no ALPN name
// Told: a message to say, {"end": {}} ends the stream, {"end": {"code", "details"}} refuses it, {"large": bytes} says a
// message of that size, {"pause": true} reads nothing more, {"stays": true} ends no stream because its client has.
// Happens: a message, {"exchange": request}, {"dialled": true}, {"ended": true}, and to who dials {"code", "details", "status"} at the end:
// the last is what comes with it as google.rpc.Status, in base64.
'use strict';

const fs = require('fs');
const net = require('net');
const readline = require('readline');
const tls = require('tls');
const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const [, , schemas, role, address, key] = process.argv;
const schema = loader.loadSync('consul/peerstream.proto', {
  keepCase: true, longs: Number, bytes: String, defaults: true, oneofs: true, includeDirs: [schemas],
});
const { PeerStreamService } = grpc.loadPackageDefinition(schema).hashicorp.consul.internal.peerstream;
const UNLIMITED = { 'grpc.max_receive_message_length': -1, 'grpc.max_send_message_length': -1 };
let stream;
let stays = false;

function tell(event) {
  process.stdout.write(`${JSON.stringify(event)}\n`);
}

function hear(from) {
  stream = from;
  from.on('data', tell);
  from.on('error', () => {}); // the status says it
}

function accept() {
  const server = new grpc.Server(UNLIMITED);
  server.addService(PeerStreamService.service, {
    ExchangeSecret({ request }, done) {
      tell({ exchange: request });
      done(null, { StreamSecret: `stream-${request.EstablishmentSecret}` });
    },
    StreamResources(call) {
      tell({ dialled: true });
      hear(call);
      call.on('cancelled', () => tell({ ended: true }));
      call.on('end', () => {
        tell({ ended: true });
        if (!stays) call.end();
      });
    },
  });
  server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (error, port) => {
    if (error) throw error;
    if (!key) return tell({ address: `127.0.0.1:${port}` });
    const ends = tls.createServer({ cert: fs.readFileSync(address), key: fs.readFileSync(key) }, (near) => {
      const far = net.connect(port, '127.0.0.1');
      near.pipe(far).pipe(near);
      for (const end of [near, far]) end.on('error', () => [near, far].forEach((each) => each.destroy()));
    });
    ends.listen(0, '127.0.0.1', () => tell({ address: `127.0.0.1:${ends.address().port}` }));
  });
}

function dial() {
  hear(new PeerStreamService(address, grpc.credentials.createInsecure(), UNLIMITED).StreamResources());
  stream.on('status', ({ code, details, metadata }) => {
    const [status] = metadata.get('grpc-status-details-bin');
    tell({ code, details, status: status ? status.toString('base64') : '' });
  });
}

function obey(told) {
  if (told.large) stream.write({ response: { Nonce: 'x'.repeat(told.large) } });
  else if (told.stays) stays = true;
  else if (told.pause) stream.pause();
  else if (!told.end) stream.write(told);
  else if (told.end.code) stream.emit('error', told.end);
  else stream.end();
}

if (role === 'accept') accept();
else dial();
readline
  .createInterface({ input: process.stdin })
  .on('line', (line) => obey(JSON.parse(line)))
  .on('close', () => process.exit(0));
