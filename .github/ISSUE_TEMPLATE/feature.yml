name: Feature
description: Propose a capability that Waverless lacks.
labels: [enhancement]
body:
  - type: textarea
    id: problem
    attributes:
      label: Problem
      description: What does your application need to do, and what prevents it?
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: Proposal
      description: The code that you would like to write.
  - type: textarea
    id: alternatives
    attributes:
      label: Alternatives
      description: Your workaround, or the way in which another library solves the problem.
