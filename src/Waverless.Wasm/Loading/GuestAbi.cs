namespace Waverless.Wasm.Loading;

/// <summary>Calling conventions between a module and the host.</summary>
internal enum GuestAbi
{
    /// <summary>
    /// The module exports each function. A function receives the address and the length of its
    /// payload.
    /// </summary>
    Original,

    /// <summary>
    /// The module is a WASI command. Its <c>_start</c> function reads the payload from standard
    /// input and writes the result to standard output.
    /// </summary>
    Command,

    /// <summary>The guest is a component, which exports and imports interfaces.</summary>
    Component,
}
