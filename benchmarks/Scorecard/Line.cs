namespace Scorecard;

/// <summary>One line of the scorecard.</summary>
/// <param name="Row">Name of the measurement.</param>
/// <param name="Unit">Unit of both values.</param>
/// <param name="Measured">Median of the platform's rounds.</param>
/// <param name="Baseline">Median of the baseline's rounds.</param>
/// <param name="Ratio">
/// Median of the ratios of all rounds, measured value divided by baseline.
/// </param>
/// <param name="Bar">Target.</param>
/// <param name="Against">Description of the baseline, and other remarks.</param>
/// <param name="Errors">Number of operations that failed or returned a wrong result.</param>
internal sealed record Line(
    string Row,
    string Unit,
    double Measured,
    double Baseline,
    double Ratio,
    Bar Bar,
    string Against,
    long Errors = 0
)
{
    /// <summary>Null if the line does not come from alternating rounds.</summary>
    public Comparison? Rounds { get; init; }

    /// <summary>Settings that are not the default. Empty if there are none.</summary>
    public string Settings { get; init; } = "";

    public string Remarks =>
        (Errors == 0 ? "" : $"{Errors} ERRORS; ")
        + (Statistics.IsNoisy(Rounds?.BaselineSpread) ? "NOISY; " : "")
        + (Rounds?.IsLevel == false ? "NOT LEVEL; " : "")
        + Against
        + (Settings.Length == 0 ? "" : $" [not the default: {Settings}]");

    public bool IsOk => Errors == 0 && Bar.IsMet(Measured, Ratio);

    public string Verdict => IsOk ? "ok" : "SHORT";

    /// <summary>Creates a line from alternating rounds.</summary>
    public static Line From(
        string row,
        string unit,
        Comparison rounds,
        Bar bar,
        string against,
        long errors = 0
    ) =>
        new(row, unit, rounds.Measured, rounds.Baseline, rounds.Ratio, bar, against, errors)
        {
            Rounds = rounds,
        };
}
