using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Wasm.Components.Interfaces.Spin;
using Waverless.Wasm.Host;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Native;

namespace Waverless.Wasm.Components;

/// <summary>Runs the invocations of a component in a prepared store. Thread-safe.</summary>
internal abstract class LoadedComponent(ComponentPlan plan) : GuestComponent
{
    private readonly int[] _entries = Array.ConvertAll(
        Enum.GetValues<TriggerKind>(),
        plan.EntryFor
    );

    internal ComponentPlan Plan => plan;

    internal AppTraits AddTraits(AppTraits traits, AppManifest manifest)
    {
        traits = traits with { DefaultCommit = CommitMode.Atomic, ReplayNeedsCaller = true };
        traits = plan.Imported.Aggregate(
            traits,
            (sum, imported) => imported.AddTraits?.Invoke(sum) ?? sum
        );
        foreach (var (index, bound) in plan.Entries.Index())
        {
            var served = manifest.Functions.Where(function =>
                ComponentPlan
                    .TriggersOf(function)
                    .DefaultIfEmpty(TriggerKind.Host)
                    .Any(kind => _entries[(int)kind] == index)
            );
            traits = bound.Entry.AddTraits(traits, [.. served]);
        }

        return plan
            .Entries.ElementAtOrDefault(_entries[(int)TriggerKind.Http])
            ?.Interface.Split('@')[0] switch
        {
            "wasi:http/incoming-handler" or "wasi:http/handler" or SpinNames.Inbound =>
                traits.WithHttp(manifest, HttpTraits.Handler),
            "wasi:cli/run" => traits.WithHttp(manifest, GuestHttp.Command),
            _ => traits,
        };
    }

    /// <summary>Creates a linker that has the component's imports. Null for the component API.</summary>
    internal virtual HostLinker? CreateLinker(nint engine) => null;

    /// <summary>Returns the index of the entry for an invocation. -1 if there is none.</summary>
    internal int EntryFor(GuestContext guest) => _entries[(int)TriggerOf(guest)];

    internal static InvocationResult NoEntry(GuestContext guest) =>
        InvocationResult.Fail(
            InvocationStatus.Failed,
            $"{guest.Call.Address} is a component without an export for the trigger {guest.Call.Trigger}."
        );

    /// <summary>Runs the invocation. Returns null if the guest has trapped, exited or been stopped.</summary>
    internal InvocationResult? Run(
        GuestContext guest,
        in GuestInstance instance,
        out NativeFailure failure
    )
    {
        failure = default;
        var entry = EntryFor(guest);
        if (entry < 0)
        {
            return NoEntry(guest);
        }

        try
        {
            return Run(guest, instance, entry, out failure);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            guest.Fail(e);
            return null;
        }
    }

    protected abstract InvocationResult? Run(
        GuestContext guest,
        in GuestInstance instance,
        int entry,
        out NativeFailure failure
    );

    /// <summary>A queued request uses the export for HTTP, unless it is a part of a batch.</summary>
    private static TriggerKind TriggerOf(GuestContext guest) =>
        guest.Call is { Trigger: TriggerKind.Message or TriggerKind.Host, IsBatch: false }
        && GuestRequest.Of(guest).IsHttp
            ? TriggerKind.Http
            : guest.Call.Trigger;
}
