using Waverless.Jobs;
using Waverless.Outputs;
using Waverless.Workflows;

namespace Waverless.Hosting.Outputs;

/// <summary>The status of work, as far as its readers need it.</summary>
/// <param name="App">App of the work.</param>
/// <param name="Address">The output.</param>
/// <param name="End">The final state. Null if the work has not ended.</param>
internal sealed record OutputStatus(string App, OutputAddress Address, Enum? End)
{
    /// <summary>Attempts of a job. 0 for a workflow.</summary>
    public int Attempts { get; init; }

    /// <inheritdoc cref="Job.KeepsOutput"/>
    public bool KeepsOutput { get; init; }

    /// <summary>Steps that retries have removed from a workflow.</summary>
    public StepRange[] Rewound { get; init; } = [];

    /// <summary>Changes the ids of a chunk's items with each retry, so that readers begin again.</summary>
    public OutputChunk Stamp(OutputChunk chunk) =>
        Rewound is [.., var last]
            ? chunk with
            {
                Writer = chunk.Writer ^ unchecked((ulong)((last.Last << 32) ^ last.First)),
            }
            : chunk;

    public bool HasRemoved(long step) =>
        Rewound.Any(range => range.First <= step && step <= range.Last);

    /// <summary>Returns whether a job has ended with another attempt than that of a chunk.</summary>
    /// <remarks>A replayed job counts from 1 again, and can be cancelled before its next attempt.</remarks>
    public bool HasReplaced(OutputChunk chunk) =>
        End switch
        {
            JobState.Succeeded => chunk.IsAtomic ? !KeepsOutput : Attempts != chunk.Attempt,
            JobState => Attempts > chunk.Attempt,
            _ => false,
        };
}
