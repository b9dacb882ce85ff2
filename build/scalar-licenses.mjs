// Writes the licenses of Scalar's bundle and of the libraries within it. Run it in the root of a built checkout after changing
// scalar.version. It needs npm and tar.
//
//   node build/scalar-licenses.mjs
//
// The npm package @scalar/api-reference has the same bundle. It does not say which of its dependencies are in it, so this lists them all.
import assert from 'node:assert';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const BUNDLE = 'console/target/classes/io/ottla/reference/scalar.js';
const OUTPUT = 'console/src/main/resources/io/ottla/reference/scalar.LICENSE.txt';
const RULE = '-'.repeat(80);

/** Scalar's own packages contain styles from this, so its dependencies lack it and its exact version. */
const COMPILED_IN = ['tailwindcss@4'];

const scratch = mkdtempSync(join(tmpdir(), 'scalar-licenses-'));
process.on('exit', () => rmSync(scratch, { recursive: true }));
const readJson = (file) => JSON.parse(readFileSync(file, 'utf8'));

/** Downloads and unpacks npm packages, and returns their directories. */
function download(packages) {
  const archives = execFileSync('npm', ['pack', '--silent', '--ignore-scripts', ...packages], { cwd: scratch, encoding: 'utf8' });
  return archives.trim().split('\n').map((archive) => {
    const directory = join(scratch, archive.replace(/\.tgz$/, ''));
    mkdirSync(directory);
    execFileSync('tar', ['xzf', join(scratch, archive), '-C', directory, '--strip-components', '1']);
    return directory;
  });
}

/** Installs Scalar as on the day of its release, and returns the directories of the other authors' packages that it depends on. */
function installDependencies(version) {
  const npm = (...words) => execFileSync('npm', words, { cwd: scratch, encoding: 'utf8' });
  const releasedAt = JSON.parse(npm('view', '@scalar/api-reference', 'time', '--json'))[version];
  const before = new Date(Date.parse(releasedAt) + 3_600_000).toISOString();
  npm('install', '--silent', '--ignore-scripts', '--no-audit', '--omit=peer', '--omit=optional', `--before=${before}`, `@scalar/api-reference@${version}`);
  const packages = JSON.parse(npm('query', ':root *')).filter(({ name }) => !/^@(scalar|types)\//.test(name) || name === '@scalar/typebox');
  return [...new Map(packages.map(({ pkgid, path }) => [pkgid, path]))].sort().map(([, path]) => path);
}

/** Returns the line that names a package, and the text of its license and notice files. */
function describe(directory) {
  const { name, version, license, author } = readJson(join(directory, 'package.json'));
  const files = readdirSync(directory).filter((file) => /licen[sc]e|copying|notice/i.test(file)).sort();
  const text = files.map((file) => readFileSync(join(directory, file), 'utf8').replace(/[ \t\r]+$/gm, '').trim()).join('\n\n');
  const isCompiledIn = COMPILED_IN.some((library) => library.startsWith(`${name}@`));
  const by = !text && author ? `, by ${author.name ?? author.replace(/ *[<(].*/, '')}` : '';
  return {
    title: `${name}${isCompiledIn ? '' : ` ${version}`} (${license ?? 'no license in package.json'})${by}`,
    text: text || 'These packages have no license file. Their package.json names the license, if any.',
  };
}

const bundle = readFileSync(BUNDLE);
const [, version] = bundle.toString().match(/@scalar\/api-reference (\S+)/);
const dependencies = installDependencies(version);
const browserDirectory = join(scratch, 'node_modules/@scalar/api-reference/dist/browser');
assert(bundle.equals(readFileSync(join(browserDirectory, 'standalone.js'))), 'the npm package has another bundle');

// Texts that differ only in spacing are printed once.
const sections = new Map();
for (const { title, text } of [...dependencies, ...download(COMPILED_IN)].map(describe)) {
  const key = text.replace(/\s/g, '');
  sections.set(key, { titles: [...(sections.get(key)?.titles ?? []), title], text });
}

// Scalar's own license, which its packages lack, is maintained by hand above the first rule.
const [ownLicense] = readFileSync(OUTPUT, 'utf8').split(`\n${RULE}`);
const libraries = [...sections.values()].map(({ titles, text }) => ['', RULE, ...titles, RULE, '', text, ''].join('\n'));
writeFileSync(OUTPUT, ownLicense.replace(/@scalar\/api-reference [\d.]+\d/, `@scalar/api-reference ${version}`) + libraries.join(''));
