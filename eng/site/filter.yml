# By default, docfx omits what code completion hides. The authors of extensions look it up here.
apiRules:
  - include:
      hasAttribute:
        uid: System.ComponentModel.EditorBrowsableAttribute
        ctorArguments:
          - System.ComponentModel.EditorBrowsableState.Never
