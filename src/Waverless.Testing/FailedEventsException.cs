using System.Text;
using Waverless.Events;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>
/// Thrown when events have failed and will not be retried, when events wait for code that can read them, or
/// when workflows have failed or need attention.
/// Each failure is reported once, so the test can continue after it has caught the exception.
/// </summary>
public sealed class FailedEventsException : Exception
{
    internal FailedEventsException(
        IReadOnlyList<DeadLetter> letters,
        IReadOnlyList<Workflow> workflows,
        IReadOnlyList<string>? waiting = null
    )
        : base(Describe(letters, workflows, waiting ?? []))
    {
        DeadLetters = letters;
        Workflows = workflows;
    }

    /// <summary>The events that have failed.</summary>
    public IReadOnlyList<DeadLetter> DeadLetters { get; }

    /// <summary>The workflows that have failed or need attention, with their status at that time.</summary>
    /// <remarks>Omits a failed child workflow, because its parent receives the failure.</remarks>
    public IReadOnlyList<Workflow> Workflows { get; }

    private static string Describe(
        IReadOnlyList<DeadLetter> letters,
        IReadOnlyList<Workflow> workflows,
        IReadOnlyList<string> waiting
    )
    {
        var text = new StringBuilder(
            letters.Count == 0 ? ""
            : letters.Count == 1 ? "An event has failed and will not be retried:"
            : $"{letters.Count} events have failed and will not be retried:"
        );
        foreach (var letter in letters)
        {
            text.Append($"\n  {letter.Function}, attempt {letter.Record.Attempt}");
            text.Append(letter.IsParked ? " (parked): " : ": ");
            text.Append(letter.Record.LastError);
            if (letter.StackTrace is { } trace)
            {
                text.Append("\n    ").Append(trace.ReplaceLineEndings("\n    "));
            }
        }

        foreach (var workflow in workflows)
        {
            text.Append(text.Length > 0 ? "\n" : "");
            text.Append($"The workflow '{workflow.Id}' of {workflow.Function} ");
            text.Append(workflow.HasEnded ? "has failed: " : "needs attention: ")
                .Append(workflow.Error);
            if (workflow.StackTrace is { } trace)
            {
                text.Append("\n    ").Append(trace.ReplaceLineEndings("\n    "));
            }
        }

        foreach (var error in waiting)
        {
            text.Append(text.Length > 0 ? "\n" : "");
            text.Append($"An event waits for code that can read its values: {error}");
        }

        return text.Append(
                $"\nIf the test expects this, catch the {nameof(FailedEventsException)}, for "
                    + "example with Assert.ThrowsAsync."
            )
            .ToString();
    }
}
