using System.Collections.Concurrent;
using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>Code of a workflow. Both the input and the result are JSON.</summary>
internal delegate Task<InvocationResult> WorkflowCode(
    WorkflowContext flow,
    ReadOnlyMemory<byte> input
);

/// <summary>The code of a workflow, and the state that all its runs on a node share. Thread-safe.</summary>
/// <param name="code">Code of the workflow.</param>
/// <param name="cache">Workflows that are in memory.</param>
internal sealed class WorkflowDefinition(WorkflowCode code, WorkflowCache cache)
{
    /// <summary>
    /// Maximum size of the set that records which steps have used SQL. The set is cleared when it
    /// exceeds this size.
    /// </summary>
    private const int SqlStepsMax = 1_000;

    private readonly ConcurrentDictionary<string, bool> _sqlSteps = new(StringComparer.Ordinal);

    public WorkflowCode Code => code;

    public WorkflowCache Cache => cache;

    /// <summary>Returns whether a step with this name has used a database transaction before.</summary>
    public bool UsesSql(string step) => _sqlSteps.ContainsKey(step);

    /// <summary>Records that a step has used a database transaction.</summary>
    public void AddSqlStep(string step)
    {
        if (_sqlSteps.TryAdd(step, true) && _sqlSteps.Count > SqlStepsMax)
        {
            _sqlSteps.Clear();
        }
    }
}
