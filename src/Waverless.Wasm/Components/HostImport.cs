using Waverless.Invocations;
using Waverless.Wasm.Components.Model;
using Waverless.Wasm.Components.Parsing;
using Waverless.Wasm.Host;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components;

/// <summary>What the callbacks of both ways of running a component have in common.</summary>
internal static class HostImport
{
    internal static GuestFaultException Unserved(ImportedFunction function) =>
        new(
            InvocationStatus.Failed,
            $"The component called {function.Name}, which the host does not provide. "
                + "docs/guides/components.md lists the interfaces."
        );

    internal static void RecordFailure(GuestContext? guest, object? target, Exception reason) =>
        HostEntry.RecordFailure(
            guest,
            reason is AbiException abi
                ? abi.In(target is WitResource ? "resource.drop" : $"{target}")
                : reason
        );
}
