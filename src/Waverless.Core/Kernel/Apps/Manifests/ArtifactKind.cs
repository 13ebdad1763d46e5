namespace Waverless.Apps;

/// <summary>Kinds of app code.</summary>
public enum ArtifactKind
{
    /// <summary>
    /// The package contains no code for a built-in runtime. The functions are .NET delegates of the host,
    /// or belong to a runtime that the host has added.
    /// </summary>
    None,

    /// <summary>A WebAssembly module, <c>app.wasm</c>.</summary>
    Wasm,

    /// <summary>A Java archive, <c>app.jar</c>.</summary>
    Jar,

    /// <summary>An executable file, <c>app</c>.</summary>
    Executable,

    /// <summary>A JavaScript module for Node.js, <c>app.mjs</c>.</summary>
    Node,

    /// <summary>A Python 3 program, <c>app.py</c>.</summary>
    Python,

    /// <summary>A .NET program, <c>app.dll</c>.</summary>
    DotNet,
}
