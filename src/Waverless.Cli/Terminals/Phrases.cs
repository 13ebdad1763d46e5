namespace Waverless.Cli.Terminals;

/// <summary>
/// Formats values for the terminal, each with a <see cref="Tone"/> that shows whether the value is
/// good or bad.
/// </summary>
internal static class Phrases
{
    /// <summary>Formats a failure count. Any count above 0 has the tone <see cref="Tone.Bad"/>.</summary>
    public static Phrase Failures(double? count) =>
        new(Units.Count(count), count > 0 ? Tone.Bad : Tone.Plain);

    /// <summary>Formats the outcome of an invocation.</summary>
    public static Phrase Outcome(string? outcome) =>
        new(outcome, outcome is "completed" ? Tone.Good : Tone.Bad);

    /// <summary>Formats the state of a node, an app or a check.</summary>
    public static Phrase State(string? state) =>
        new(
            state,
            state switch
            {
                "alive" or "ready" or "ok" or "active" => Tone.Good,
                "out" or "problem" or "error" => Tone.Bad,
                "left" or "unavailable" => Tone.Quiet,
                _ => Tone.Warning,
            }
        );
}
