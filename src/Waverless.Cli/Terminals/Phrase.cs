namespace Waverless.Cli.Terminals;

/// <summary>A string that is printed in a colour. Used for table cells and parts of lines.</summary>
/// <param name="Text">The text. Control characters in it are escaped when it is printed.</param>
/// <param name="Tone">Tone, which determines the colour.</param>
internal readonly record struct Phrase(string? Text, Tone Tone = Tone.Plain)
{
    /// <summary>
    /// The text as a single line, with control characters escaped. The text may come from untrusted
    /// keys and logs, and control characters could move the cursor or change colours.
    /// </summary>
    public string EscapedText => VisibleText.Line(Text ?? "");

    /// <summary>The text with the escape codes for its colour.</summary>
    public string Coloured =>
        Tone switch
        {
            Tone.Good => $"\e[32m{EscapedText}\e[0m",
            Tone.Warning => $"\e[33m{EscapedText}\e[0m",
            Tone.Bad => $"\e[31m{EscapedText}\e[0m",
            Tone.Quiet => $"\e[90m{EscapedText}\e[0m",
            Tone.Strong => $"\e[1m{EscapedText}\e[0m",
            _ => EscapedText,
        };

    public static implicit operator Phrase(string? text) => new(text);
}
