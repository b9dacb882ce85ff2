/** The version in package.json. `ReleasesTest` compares the two. */
export const VERSION = '1.0.0';
