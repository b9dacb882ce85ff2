/** The version in package.json. `distribution/release` compares the two. */
export const VERSION = '1.0.0-rc.4';
