using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting.Api;
using Waverless.Hosting.Checks;
using Waverless.Hosting.Health;
using Waverless.Nodes;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>Reports the problems of workflows to health, the overview, <c>doctor</c> and metrics.</summary>
internal sealed class WorkflowProblems(
    Node node,
    TimeProvider time,
    IHostApplicationLifetime? host = null
)
{
    /// <summary>Maximum number of functions to report for each state.</summary>
    private const int NamedMax = 20;

    private const string StepFailing = "workflow_step_failing";

    private const string CompensationFailed = "workflow_compensation_failed";

    private const string CompensationFix =
        "Retry each workflow from the failed step of its compensation, or undo its work by hand and "
        + "terminate it.";

    /// <summary>Shorter than the usual timeout of a readiness probe.</summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Age at which health counts again, to find workflows that other nodes have ended.</summary>
    private static readonly TimeSpan RecountInterval = TimeSpan.FromMinutes(10);

    /// <summary>The same for a count that is incomplete or has found workflows, which can move.</summary>
    private static readonly TimeSpan ProblemRecountInterval = TimeSpan.FromMinutes(1);

    /// <summary>Short, because the overview must also respond while the store does not.</summary>
    private static readonly TimeSpan CountTimeout = TimeSpan.FromSeconds(2);

    private static readonly string Stuck = WorkflowDescriptions.NameOf(
        WorkflowState.NeedsAttention
    );
    private static readonly string Failed = WorkflowDescriptions.NameOf(WorkflowState.Failed);

    public StateCounter Counter { get; } =
        new(StatusKind.Workflows, node, time, host?.ApplicationStopping ?? default);

    private bool HasWorkflows =>
        node.Catalog.Current.Apps.Values.Any(app =>
            app.Manifest.Functions.Any(function => function.IsWorkflow)
        );

    /// <summary>Returns the stuck workflows of the last count. A gauge cannot wait for the store.</summary>
    public IEnumerable<(FunctionAddress Function, long Count)> CountStuck() =>
        node.IsReady && HasWorkflows && Counter.Peek() is { } counts
            ? counts.Of(Stuck).Select(one => (one.Function, one.All))
            : [];

    public async ValueTask<IReadOnlyList<Alert>> FindAlertsAsync(CancellationToken ct) =>
        HasWorkflows && await Counter.ReadAsync(CountTimeout, ct) is { } counts
            ? AlertsOf(counts)
            : [];

    /// <summary>Describes the workflows with a failed compensation. Null if there are none.</summary>
    /// <remarks>A count reads every status, so a probe avoids it while nothing has changed.</remarks>
    public async ValueTask<string?> DescribeUncompensatedAsync(CancellationToken ct)
    {
        if (!HasWorkflows)
        {
            return null;
        }

        var latest = Counter.Latest;
        var counts = IsCurrent(latest) ? latest : await Counter.ReadAsync(ProbeTimeout, ct);
        var found = (counts?.Uncompensated ?? [])
            .Where(one => !UndoneWork.IsConfined(node, one.Key.App))
            .Select(one => ($"{one.Key}", one.Value.Count));
        return UndoneWork.Describe("Workflows with a failed compensation", found, CompensationFix);
    }

    /// <summary>Returns the finding about workflows. Null if no app has workflows.</summary>
    public async ValueTask<Finding?> CheckAsync(CancellationToken ct)
    {
        const string name = "workflows";
        if (!HasWorkflows)
        {
            return null;
        }

        var counts = await Counter.ReadAsync(CountTimeout, ct);
        if (counts is not null && AlertsOf(counts) is [var worst, ..] alerts)
        {
            return new Finding(
                name,
                worst.IsError ? FindingStatus.Problem : FindingStatus.Warning,
                string.Join(" ", alerts.Select(alert => $"{alert.Text[..^1]} ({alert.Count})."))
            )
            {
                Impact = worst switch
                {
                    { Code: CompensationFailed } =>
                        "These workflows have ended, but some of their work is not undone.",
                    { IsError: true } =>
                        "Stuck workflows keep their events, but run no steps until their code is fixed.",
                    { Code: StepFailing } =>
                        "These workflows wait until their steps succeed or run out of attempts.",
                    _ => "These workflows do not continue by themselves.",
                },
                Fix = worst.Code switch
                {
                    CompensationFailed => CompensationFix,
                    StepFailing =>
                        "Read the step's error with 'waverless workflows show', and remove the cause.",
                    _ =>
                        $"Run 'waverless workflows list --state {(worst.IsError ? Stuck : Failed)}', "
                            + "remove the cause, and retry the workflows.",
                },
            };
        }

        return counts is { IsComplete: true }
            ? new Finding(
                name,
                FindingStatus.Ok,
                "No workflow is stuck or has failed in the last day."
            )
            : new Finding(name, FindingStatus.Unavailable, "Not all workflows have been read yet.");
    }

    private bool IsCurrent(StateCounts? counts)
    {
        var interval = counts is { IsComplete: true, Uncompensated.Count: 0 }
            ? RecountInterval
            : ProblemRecountInterval;
        return counts is { CountedAt: var countedAt }
            && time.GetUtcNow() - countedAt < interval
            && node.Execution.Workflows.UncompensatedChangedMs < countedAt.ToUnixTimeMilliseconds();
    }

    private static List<Alert> AlertsOf(StateCounts counts) =>
        [
            .. Largest(counts.Of(Stuck).Select(one => (one.Function, one.All)))
                .Select(one => AlertOf(one, Stuck, "workflows_stuck", "are stuck")),
            .. Largest(counts.Uncompensated.Select(one => (one.Key, one.Value.Count)))
                .Select(one => AlertOf(counts.Uncompensated[one.Function].First, one.Count)),
            .. Largest(counts.Of(Failed).Select(one => (one.Function, one.Recent)))
                .Select(one => AlertOf(one, Failed, "workflows_failed", "failed in the last day")),
            .. Largest(counts.Failing.Select(one => (one.Key, one.Value.Count)))
                .Select(one =>
                    AlertOf(one.Function, one.Count, counts.Failing[one.Function].First)
                ),
        ];

    private static Alert AlertOf(StoredState first, long count) =>
        new(
            true,
            CompensationFailed,
            $"Workflows of {first.Function} have a failed compensation, such as '{first.UncompensatedId}'."
        )
        {
            App = first.Function.App,
            Function = first.Function.ToString(),
            Count = count,
            Link = LinkTo(first.Function, first.State, first.UncompensatedId!, first.Tenant),
        };

    private static string LinkTo(
        FunctionAddress function,
        string state,
        string id,
        string? tenant
    ) =>
        $"workflows?app={function.App}&function={function.Function}&state={state}"
        + $"&of={function}&id={Uri.EscapeDataString(id)}"
        + $"&owner={Uri.EscapeDataString(TenantRows.IdOf(tenant) ?? "")}";

    private static Alert AlertOf(FunctionAddress function, long count, FailingStep step) =>
        new(
            false,
            StepFailing,
            $"Workflows of {function} have a step that keeps failing, such as '{step.Name}' "
                + $"in '{step.Workflow}'."
        )
        {
            App = function.App,
            Function = function.ToString(),
            Count = count,
            Link = LinkTo(function, "running", step.Workflow, step.Tenant),
        };

    private static IEnumerable<(FunctionAddress Function, long Count)> Largest(
        IEnumerable<(FunctionAddress Function, long Count)> counts
    ) => counts.Where(one => one.Count > 0).OrderByDescending(one => one.Count).Take(NamedMax);

    private static Alert AlertOf(
        (FunctionAddress Function, long Count) found,
        string state,
        string code,
        string what
    ) =>
        new(state == Stuck, code, $"Workflows of {found.Function} {what}.")
        {
            App = found.Function.App,
            Function = found.Function.ToString(),
            Count = found.Count,
            Link =
                $"workflows?app={found.Function.App}&function={found.Function.Function}&state={state}",
        };
}
