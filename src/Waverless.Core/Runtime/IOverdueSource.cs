using Waverless.Runtime.Managed;

namespace Waverless.Runtime;

/// <summary>
/// A runtime that keeps waiting for event-triggered functions after their deadline has passed.
/// </summary>
internal interface IOverdueSource
{
    /// <summary>Functions that are still running after their deadline.</summary>
    OverdueRuns Overdue { get; }
}
