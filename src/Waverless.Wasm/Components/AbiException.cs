using Waverless.Invocations;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components;

/// <summary>Thrown if a value cannot pass between a component and the host. Ends as a trap.</summary>
internal sealed class AbiException(string message) : Exception(message)
{
    /// <summary>Adds the function in whose call the error occurred.</summary>
    internal GuestFaultException In(object function) =>
        new(InvocationStatus.Trapped, $"{function}: {Message}.");
}
