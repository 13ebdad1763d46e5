using Waverless.Cluster;
using Waverless.Hosting.Api;
using Waverless.Hosting.Health;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Hosting.Views;

/// <summary>Finds the problems of this node that need the operator's attention.</summary>
internal sealed class NodeAlerts(Node node, NodeDetails facts, StoreHealth store, AppProblems apps)
{
    /// <summary>
    /// Maximum number of failing functions or tasks to report. They usually fail for a common reason.
    /// </summary>
    private const int FailingMax = 20;

    private const double DiskShareMin = 0.05;

    public IEnumerable<Alert> Find() =>
        FailureAlerts()
            .Take(FailingMax)
            .Concat(BackgroundAlerts())
            .Concat(LayoutAlerts())
            .Concat(QueueAlerts())
            .Concat(MachineAlerts());

    private IEnumerable<Alert> FailureAlerts()
    {
        foreach (var app in node.Catalog.Current.Apps.Values)
        {
            foreach (var function in app.Functions.Values)
            {
                var address = function.Address;
                var minute = node.Runs.Window([address]).Sum;
                if (FailingFunction.Of(function) is { } failing)
                {
                    yield return new Alert(true, "failing", failing.Text)
                    {
                        App = address.App,
                        Function = address.ToString(),
                        Count = failing.Failures,
                        Link = function.Manifest.IsWorkflow
                            ? $"workflows?app={address.App}&function={address.Function}"
                            : $"invocations?function={address}&outcome=failed",
                    };
                }
                else if (minute.Failures > 0 && minute.Failures * 10 >= minute.Invocations)
                {
                    yield return new Alert(
                        true,
                        "failing",
                        $"At least 10 % of the invocations of {address} in the last minute failed."
                    )
                    {
                        App = address.App,
                        Function = address.ToString(),
                        Count = minute.Failures,
                        Link = $"invocations?function={address}&outcome=failed",
                    };
                }
            }
        }
    }

    private IEnumerable<Alert> BackgroundAlerts() =>
        node
            .Health.Failing.Take(FailingMax)
            .Select(work =>
                OfNode(true, "background_failing", $"{work.Text} {work.Kind.Impact}") with
                {
                    App =
                        work.Subject is PartitionId { App: var app }
                        && app != PartitionId.MetadataApp
                            ? app
                            : null,
                    Count = work.Failures,
                }
            );

    private IEnumerable<Alert> LayoutAlerts() =>
        node.Layouts.Changes.Select(change =>
            OfNode(change.IsBlocking, "repartitioning", change.Text) with
            {
                App = change.App,
                Link = $"apps/{change.App}",
            }
        );

    private IEnumerable<Alert> QueueAlerts()
    {
        foreach (var depth in node.Events.Keeper.Index.Depths())
        {
            yield return OfApp("dead_letters", depth.App, depth.Count, "Events failed permanently");
        }

        foreach (var function in node.Events.Keeper.Suspended.Functions)
        {
            yield return new Alert(
                true,
                "suspended",
                $"{function} is suspended, because the dead letters of its app have reached the "
                    + "size limit. Replay or drop some dead letters."
            )
            {
                App = function.App,
                Function = function.ToString(),
                Link = $"deadletters?app={function.App}",
            };
        }

        var missing = node.Missing.Functions.Union(node.Events.Awaited.Functions);
        foreach (var function in missing.Take(FailingMax))
        {
            yield return new Alert(
                false,
                "function_missing",
                $"Timers or events are waiting for {function}, which does not exist. If the function "
                    + "was renamed, add the old name to its former names."
            )
            {
                App = function.App,
                Function = function.ToString(),
                Link = $"timers?app={function.App}",
            };
        }

        foreach (var function in node.Overdue.CountBy(function => function))
        {
            yield return new Alert(
                false,
                "overdue",
                $"{function.Key} is still running after its timeout, so its events are waiting. "
                    + "Observe the CancellationToken, or increase 'timeout'. A restart ends the run."
            )
            {
                App = function.Key.App,
                Function = function.Key.ToString(),
                Count = function.Value,
                Link = $"invocations?function={function.Key}",
            };
        }

        foreach (var app in node.Events.Parked.All.CountBy(item => item.Id.Partition.App))
        {
            yield return OfApp(
                "parked",
                app.Key,
                app.Value,
                "Parked events delay later events for the same keys"
            );
        }

        foreach (var (app, count) in node.Backlog.All)
        {
            if (node.Backlog.IsLarge(app))
            {
                yield return new Alert(false, "backlog", "Many events are waiting.")
                {
                    App = app,
                    Count = count,
                    Link = $"apps/{app}",
                };
            }
        }
    }

    private static Alert OfApp(string code, string app, int count, string what) =>
        new(false, code, what + ". Find the cause, then replay or drop them.")
        {
            App = app,
            Count = count,
            Link = $"deadletters?app={app}",
        };

    private IEnumerable<Alert> MachineAlerts()
    {
        foreach (var (app, reason) in apps.All)
        {
            yield return OfNode(
                true,
                "app_not_loaded",
                $"The uploaded version of app '{app}' could not be loaded: {reason}."
            ) with
            {
                App = app,
            };
        }

        if (store.Problem is { } problem)
        {
            yield return OfNode(true, "store", problem);
        }
        else if (facts.Disk is { } disk && disk.Free < disk.All * DiskShareMin)
        {
            yield return OfNode(false, "disk_low", "Less than 5 % of the disk is free.");
        }

        if (node.Cluster?.DataAlert is { } concern)
        {
            yield return OfNode(true, concern.Code, concern.Text);
        }

        if (node.Cluster?.Apps?.FindSharedShard() is { } shared)
        {
            yield return OfNode(false, "shard_shared", shared);
        }

        if (node.Cluster?.Moves?.Copies.Kept.Count is > 0 and var copies)
        {
            yield return OfNode(
                false,
                "copies_kept",
                "Partition copies contain data that their owners do not have. Run 'waverless "
                    + "doctor' for details."
            ) with
            {
                Count = copies,
            };
        }

        if (node.Clock.Problem is { } clock)
        {
            yield return OfNode(false, "clock", clock);
        }

        if (MemoryLimit.HighBytes < Environment.WorkingSet)
        {
            yield return OfNode(
                false,
                "memory_high",
                "The process uses more than 90 % of its memory limit."
            );
        }

        if (node.Triggers.ArePaused)
        {
            var held = OfNode(
                false,
                "triggers_paused",
                "Triggers are paused, so events do not start functions. Resume the triggers."
            );
            yield return node.Cluster?.Triggers is { IsClusterPaused: true }
                ? held with
                {
                    Node = null,
                }
                : held;
        }
    }

    private Alert OfNode(bool isError, string code, string text) =>
        new(isError, code, text) { Node = node.Id.Value };
}
