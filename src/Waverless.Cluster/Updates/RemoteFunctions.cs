using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Cluster.Updates;

/// <summary>Runs events whose function this node does not have on a node that has it.</summary>
internal sealed class RemoteFunctions(ClusterApps apps, EventPlacer placer) : IRemoteFunctions
{
    /// <summary>Assumed timeout of a function on a node that does not publish its functions.</summary>
    private static readonly TimeSpan UnknownTimeout = TimeSpan.FromMinutes(10);

    private int _rotation;

    public string Program => apps.Program;

    public bool Exists(FunctionAddress function) => HostsOf(function).Any();

    public bool IsJob(FunctionAddress function) =>
        HostsOf(function).Any(node => node.Find(function.App)!.Jobs.Contains(function.Function));

    public bool StoresDeclarationsOf(string app) => apps.StoresDeclarationsOf(app);

    public bool IsTimerOfOtherProgram(FunctionAddress function) =>
        apps.IsTimerOfOtherProgram(function);

    public bool RunsNewer(string app, string version, string own) =>
        apps.RunsNewer(app, version, own);

    public bool RunsAsOtherProgram(string app, string version) =>
        apps.Roster is { Self: var self } roster
        && roster.Nodes.Any(node =>
            node.IsLive && node.Find(app)?.Version == version && node.IsOtherProgramThan(self, app)
        );

    public async ValueTask<RemoteRun?> RunAsync(
        FunctionAddress function,
        PendingEvent pending,
        PartitionId home,
        CancellationToken ct
    )
    {
        var nodes = HostsOf(function).ToList();
        if (nodes.Count == 0)
        {
            return null;
        }

        var newest = apps.Roster!.NewestOf(function.App, nodes);
        nodes = Roster.Prefer(nodes, node => node.Registration.IsReady);
        nodes = Roster.Prefer(nodes, node => node.Find(function.App)?.Version == newest);
        var chosen = nodes[(int)((uint)Interlocked.Increment(ref _rotation) % nodes.Count)];
        var timeout = chosen.Find(function.App)?.Timeouts[function.Function] ?? UnknownTimeout;
        var request = EventCodec.Encode(home, function.Function, pending);
        pending.MayHaveDuplicate = true;
        var response = await placer.RequestAsync(chosen.Id, timeout, request, pending, ct);
        return response.Reply is { } reply && EventCodec.Decode(reply) is var outcome
            ? new RemoteRun(
                outcome.Result,
                outcome.CompletionCommitted,
                outcome.IsConflict,
                EventCodec.TargetOf(function, reply)
            )
            : null;
    }

    /// <summary>Returns the other nodes that have a function.</summary>
    private IEnumerable<RosterNode> HostsOf(FunctionAddress function) =>
        apps.Roster is { } roster && !roster.IsUploaded(function.App)
            ? roster.Peers.Where(node => node.Host?.Has(function) == true)
            : [];
}
