# Proposes updates every week, once a version is seven days old. Minor and patch updates share one pull request.
version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      libraries: {update-types: [minor, patch]}
  - package-ecosystem: github-actions
    directories: [/, /.github/actions/*]
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    groups:
      actions: {update-types: [minor, patch]}
  - package-ecosystem: npm
    directory: /build/linters
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
  - package-ecosystem: docker-compose
    directory: /distribution/docker
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
    ignore: [{dependency-name: ottla}]
  - package-ecosystem: docker
    directory: /distribution/docker
    schedule: {interval: weekly}
    cooldown: {default-days: 7}
