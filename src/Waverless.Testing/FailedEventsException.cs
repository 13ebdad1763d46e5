using System.Text;
using Waverless.Events;

namespace Waverless.Testing;

/// <summary>
/// Thrown when events have failed and will not be retried. Each event is reported once, so the test
/// can continue after it has caught the exception.
/// </summary>
public sealed class FailedEventsException : Exception
{
    internal FailedEventsException(IReadOnlyList<DeadLetter> letters)
        : base(Describe(letters)) => DeadLetters = letters;

    /// <summary>The events that have failed.</summary>
    public IReadOnlyList<DeadLetter> DeadLetters { get; }

    private static string Describe(IReadOnlyList<DeadLetter> letters)
    {
        var text = new StringBuilder(
            letters.Count == 1
                ? "An event has failed and will not be retried:"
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

        return text.Append(
                $"\nIf the test expects this, catch the {nameof(FailedEventsException)}, for "
                    + "example with Assert.ThrowsAsync."
            )
            .ToString();
    }
}
