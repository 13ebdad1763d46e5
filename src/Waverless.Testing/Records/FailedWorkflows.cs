using System.Collections.Immutable;
using Waverless.Workflows;

namespace Waverless.Testing.Records;

/// <summary>Collects failed and stuck workflows until a wait reports them. Thread-safe.</summary>
/// <remarks>A scan would miss a status that expires or is replaced while the clock advances.</remarks>
internal sealed class FailedWorkflows
{
    private ImmutableList<Workflow> _unreported = [];

    public void Add(Workflow workflow)
    {
        // The parent receives the failure of a child as an exception, and can handle it.
        if (workflow is not { HasEnded: true, Parent: not null })
        {
            ImmutableInterlocked.Update(ref _unreported, all => all.Add(workflow));
        }
    }

    public IReadOnlyList<Workflow> Take() => Interlocked.Exchange(ref _unreported, []);
}
