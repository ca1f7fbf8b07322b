// oidc-provider on loopback, with TLS. It prints its issuer, and then answers each line of JSON on its
// input with a line of JSON. Its folder of packages is the working directory.
//
//   node provider.mjs CERTIFICATE KEY

import crypto from 'node:crypto';
import fs from 'node:fs';
import https from 'node:https';
import { createRequire } from 'node:module';
import readline from 'node:readline';
import { text } from 'node:stream/consumers';

console.info = console.error;
const { default: Provider } = await import(createRequire(`${process.cwd()}/`).resolve('oidc-provider'));

const groupsOf = { alice: ['staff', 'choir'], ada: ['Domain Admins'], mallory: ['choir'] };
const kinds = {
  RS: ['rsa', { modulusLength: 2048 }], ES256: ['ec', { namedCurve: 'P-256' }], ES384: ['ec', { namedCurve: 'P-384' }],
  ES512: ['ec', { namedCurve: 'P-521' }], EdDSA: ['ed25519'],
};
const newKey = (kind) => ({ kid: crypto.randomUUID(), key: crypto.generateKeyPairSync(...kinds[kind]).privateKey });
const keys = Object.fromEntries(Object.keys(kinds).map((kind) => [kind, newKey(kind)]));
let settings;
let provider;
let keyFetches = 0;

// The package's own pages load fonts from the internet, so the login and the errors have plain ones.
async function logIn(request, response) {
  const { params } = await provider.interactionDetails(request, response);
  if (request.method === 'GET') {
    response.setHeader('content-type', 'text/html');
    return response.end('<form method="post"><label>Name <input name="name"></label><button>Continue</button></form>');
  }
  const accountId = new URLSearchParams(await text(request)).get('name');
  if (!groupsOf[accountId]) return provider.interactionFinished(request, response, { error: 'access_denied', error_description: 'no such <b>person</b>' });
  const grant = new provider.Grant({ accountId, clientId: params.client_id });
  grant.addOIDCScope(params.scope);
  return provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
}

const server = https.createServer({ cert: fs.readFileSync(process.argv[2]), key: fs.readFileSync(process.argv[3]) }, (request, response) => {
  if (request.url === '/jwks') ++keyFetches;
  return request.url.startsWith('/interaction/') ? logIn(request, response) : provider.callback()(request, response);
});
await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
const issuer = `https://localhost:${server.address().port}`;

function configure(changes) {
  settings = { ...settings, ...changes };
  provider = new Provider(issuer, {
    clients: [{ client_id: 'dogfs', client_secret: settings.secret, redirect_uris: settings.redirects }],
    jwks: { keys: Object.values(keys).map(({ kid, key }) => ({ ...key.export({ format: 'jwk' }), kid })) },
    claims: { profile: ['preferred_username'], groups: ['groups'] },
    conformIdTokenClaims: !settings.claimsInToken,
    pkce: { required: () => true },
    features: { devInteractions: { enabled: false } },
    renderError: (context, error) => { context.body = JSON.stringify(error); },
    findAccount: (context, name) => ({ accountId: name, claims: () => ({ sub: name, preferred_username: name, groups: groupsOf[name] }) }),
  });
  return true;
}

// A token such as the provider would never issue. HS256 takes the public key as its secret.
function sign({ header, claims, foreign }) {
  const { alg } = header;
  const kind = keys[alg] ? alg : 'RS';
  const { key } = foreign ? newKey(kind) : keys[kind];
  const signed = [{ kid: keys[kind].kid, ...header }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  if (alg === 'none') return `${signed}.`;
  if (alg === 'HS256') {
    return `${signed}.${crypto.createHmac('sha256', crypto.createPublicKey(key).export({ type: 'spki', format: 'pem' })).update(signed).digest('base64url')}`;
  }
  const padding = alg.startsWith('PS') && { padding: crypto.constants.RSA_PKCS1_PSS_PADDING, saltLength: crypto.constants.RSA_PSS_SALTLEN_DIGEST };
  const digest = alg === 'EdDSA' ? null : `sha${alg.slice(2)}`;
  return `${signed}.${crypto.sign(digest, Buffer.from(signed), { key, dsaEncoding: 'ieee-p1363', ...padding }).toString('base64url')}`;
}

function rotate() {
  keys.RS = newKey('RS');
  return configure({});
}

const commands = { configure, sign, rotate, keyFetches: () => keyFetches };
configure({ secret: 'not yet', redirects: ['http://127.0.0.1/'] });
console.log(JSON.stringify(issuer));
for await (const line of readline.createInterface({ input: process.stdin })) {
  const [name, argument] = JSON.parse(line);
  console.log(JSON.stringify(commands[name](argument)));
}
process.exit(0);
