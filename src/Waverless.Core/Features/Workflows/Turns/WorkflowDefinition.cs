using System.Collections.Concurrent;
using System.Reflection;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Runtime.Managed;

namespace Waverless.Workflows;

/// <summary>Code of a workflow. Both the input and the result are JSON.</summary>
internal delegate Task<InvocationResult> WorkflowCode(
    WorkflowContext flow,
    ReadOnlyMemory<byte> input
);

/// <summary>The code of a workflow, and the state that all its runs on a node share. Thread-safe.</summary>
/// <param name="code">Code of the workflow.</param>
/// <param name="cachedFrom">Number of items that a history must have to stay in memory.</param>
internal sealed class WorkflowDefinition(WorkflowCode code, int cachedFrom)
{
    /// <summary>
    /// Maximum size of the set that records which steps have used SQL. The set is cleared when it
    /// exceeds this size.
    /// </summary>
    private const int SqlStepsMax = 1_000;

    private readonly ConcurrentDictionary<string, bool> _sqlSteps = new(StringComparer.Ordinal);

    // Has at most one entry for each method and class of the program.
    private readonly ConcurrentDictionary<(MethodInfo, Type?), List<LimitUse>> _limits = new();

    public WorkflowCode Code => code;

    public int CachedFrom => cachedFrom;

    /// <summary>Returns the limits that attributes declare for the code of a step.</summary>
    public List<LimitUse> LimitsOf(Delegate step) =>
        step.Method is { DeclaringType: not null } method
            ? _limits.GetOrAdd(
                (method, step.Target?.GetType()),
                static (_, one) => AttributeSource.LimitsOf(one),
                step
            )
            : [];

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
