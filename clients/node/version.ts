/** The version in package.json. `ReleasesTest` compares the two. */
export const VERSION = '2.0.0';
