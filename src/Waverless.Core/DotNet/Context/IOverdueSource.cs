using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>
/// A runtime that tracks event-triggered functions that are still running after their deadline.
/// </summary>
internal interface IOverdueSource
{
    /// <summary>Functions that are still running after their deadline.</summary>
    OverdueRuns Overdue { get; }
}
