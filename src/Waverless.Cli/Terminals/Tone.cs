namespace Waverless.Cli.Terminals;

/// <summary>The meaning of a piece of output, which determines its colour on a terminal.</summary>
internal enum Tone
{
    Plain,
    Good,
    Warning,
    Bad,
    Quiet,
    Strong,
}
