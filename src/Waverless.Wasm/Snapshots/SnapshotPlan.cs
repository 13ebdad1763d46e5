using Waverless.Apps;
using Waverless.Wasm.Binary;
using Waverless.Wasm.Loading;
using Waverless.Wasm.Modules;

namespace Waverless.Wasm.Snapshots;

/// <summary>Thrown if an app cannot have a snapshot. The reason ends with a fix, without a period.</summary>
internal sealed class SnapshotException(string reason)
    : NotSupportedException(
        $"it cannot have a snapshot: {reason}, or remove 'snapshot' from the manifest."
    );

/// <summary>Decides which code of a guest runs before its snapshot, and which in each instance.</summary>
internal sealed class SnapshotPlan
{
    /// <summary>The export that each instance calls first, in which a guest renews its seeds.</summary>
    internal const string ResumeExport = "waverless_resume";

    internal SnapshotPlan(AppManifest manifest, WasmModule module, ModuleBinding binding)
    {
        (Manifest, Module, Binding) = (manifest, module, binding);
        if (module.Shape.Heap == HeapUse.Objects)
        {
            throw new SnapshotException(
                "garbage-collected objects cannot be saved. Build it without them"
            );
        }

        Go = GoProgram.Find(module);
        Resume = Find(ResumeExport);
        switch (manifest.Snapshot!.WarmUp)
        {
            case null:
                WarmUp = Find("wizer.initialize") ?? Find("wizer-initialize");
                break;
            case ['/', ..] path:
                Request = HandlesRequests
                    ? path
                    : throw new SnapshotException(
                        "only a wasi:http component can warm up with a request. Name an export in 'warm_up'"
                    );
                break;
            case var name:
                WarmUp =
                    Find(name)
                    ?? throw new SnapshotException(
                        $"it has no core export '{name}'. Correct 'warm_up'"
                    );
                break;
        }

        if (StopsAtMain && (Resume ?? WarmUp) is { } export)
        {
            throw new SnapshotException(
                $"a Go command cannot run '{export.Name}'. Use init() and main()"
            );
        }

        if (
            !StopsAtMain
            && (module.Start, binding.Initializer, WarmUp, Request) is (null, null, null, null)
        )
        {
            throw new SnapshotException(
                "it has no initialization that can run before a call. "
                    + (
                        HandlesRequests
                            ? "Set 'snapshot: {warm_up: /path}'"
                            : "Export '_initialize' or 'wizer.initialize'"
                    )
            );
        }
    }

    internal AppManifest Manifest { get; }

    internal WasmModule Module { get; }

    internal ModuleBinding Binding { get; }

    /// <summary>Null if the guest was not built by Go.</summary>
    internal GoProgram? Go { get; }

    /// <summary>The export that runs last before the snapshot. Null if there is none.</summary>
    internal ModuleExport? WarmUp { get; }

    /// <summary>Path and query of the GET request that warms a component up. Null if there is none.</summary>
    internal string? Request { get; }

    internal ModuleExport? Resume { get; }

    /// <summary>Whether the guest is a Go command, whose <c>_start</c> runs up to <c>main</c>.</summary>
    internal bool StopsAtMain =>
        Binding.Abi == GuestAbi.Command && Go?.Functions.ContainsKey(GoProgram.Main) == true;

    private bool HandlesRequests =>
        Binding.Component?.Plan.Entries.Exists(entry =>
            entry.Interface.StartsWith("wasi:http/", StringComparison.Ordinal)
        ) == true;

    /// <summary>Returns the code that replaces <c>_start</c> in the snapshot. Null to keep it.</summary>
    internal WasmWriter? WriteEntry() =>
        StopsAtMain ? Go!.ResumeMain()
        : Binding.Abi == GuestAbi.Command && WarmUp is not null && Find("wizer.resume") is { } main
            ? new WasmWriter().Op(Opcode.Call, main.Index)
        : null;

    private ModuleExport? Find(string name) =>
        Module.Shape.FindFunction(name) is not { } export ? null
        : export.Signature is { Parameters: [], Results: [] } ? export
        : throw new SnapshotException(
            $"its export '{name}' is {export.Signature}. Remove the parameters and results"
        );
}
