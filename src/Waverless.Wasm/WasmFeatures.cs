namespace Waverless.Wasm;

/// <summary>Features of WebAssembly that a host can turn off.</summary>
[Flags]
public enum WasmFeatures
{
    /// <summary>No feature.</summary>
    None = 0,

    /// <summary>Exception handling: tags, <c>throw</c> and <c>try_table</c>.</summary>
    Exceptions = 1,

    /// <summary>More than one memory in a module.</summary>
    MultipleMemories = 2,

    /// <summary>Memories and tables with 64-bit addresses.</summary>
    Memory64 = 4,

    /// <summary>Garbage-collected structs and arrays.</summary>
    GarbageCollection = 8,
}
