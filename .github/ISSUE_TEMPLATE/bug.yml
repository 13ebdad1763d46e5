name: Bug
description: Waverless gives a wrong result, fails, or differs from its manual.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        Issues are public. Report a vulnerability privately, as `SECURITY.md` describes.
        Remove keys, connection strings and personal data from everything that you paste.
  - type: textarea
    id: result
    attributes:
      label: Result
      description: What happened, and what did you expect? Include the error message and its log entries.
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: The smallest program or test that shows the result, with its settings.
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: The version of the packages. Name an earlier version if it worked there.
    validations:
      required: true
  - type: textarea
    id: environment
    attributes:
      label: Environment
      description: The operating system, the version of .NET, the store, the number of hosts, and the output of `waverless doctor`.
