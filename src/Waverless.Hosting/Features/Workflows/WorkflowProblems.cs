using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting.Api;
using Waverless.Hosting.Checks;
using Waverless.Nodes;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>Reports the problems of workflows to the overview, <c>doctor</c> and metrics.</summary>
internal sealed class WorkflowProblems(
    Node node,
    TimeProvider time,
    IHostApplicationLifetime? host = null
)
{
    /// <summary>Maximum number of functions to report for each state.</summary>
    private const int NamedMax = 20;

    private const string StepFailing = "workflow_step_failing";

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
                Impact =
                    worst.IsError
                        ? "Stuck workflows keep their events, but run no steps until their code is fixed."
                    : worst.Code == StepFailing
                        ? "These workflows wait until their steps succeed or run out of attempts."
                    : "These workflows do not continue by themselves.",
                Fix =
                    worst.Code == StepFailing
                        ? "Read the step's error with 'waverless workflows show', and remove the cause."
                        : $"Run 'waverless workflows list --state {(worst.IsError ? Stuck : Failed)}', "
                            + "remove the cause, and retry the workflows.",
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

    private static List<Alert> AlertsOf(StateCounts counts) =>
        [
            .. Largest(counts.Of(Stuck).Select(one => (one.Function, one.All)))
                .Select(one => AlertOf(one, Stuck, "workflows_stuck", "are stuck")),
            .. Largest(counts.Of(Failed).Select(one => (one.Function, one.Recent)))
                .Select(one => AlertOf(one, Failed, "workflows_failed", "failed in the last day")),
            .. Largest(counts.Failing.Select(one => (one.Key, one.Value.Count)))
                .Select(one =>
                    AlertOf(one.Function, one.Count, counts.Failing[one.Function].First)
                ),
        ];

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
            Link =
                $"workflows?app={function.App}&function={function.Function}&state=running"
                + $"&of={function}&id={Uri.EscapeDataString(step.Workflow)}"
                + $"&owner={Uri.EscapeDataString(TenantRows.IdOf(step.Tenant) ?? "")}",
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
