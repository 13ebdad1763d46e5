namespace Scorecard;

/// <summary>The ten benchmarks by which users choose a product. Their first lines lead the table.</summary>
internal static class Lead
{
    public const int Rounds = 25;

    /// <summary>Multiplies the time after which a warm-up ends.</summary>
    public const int WarmUpFactor = 4;

    private static readonly string[] Names =
    [
        "delegate-http",
        "http",
        "script-http",
        "script-counter-disk",
        "message-rate-Process",
        "message-rate-Disk",
        "trigger-hop",
        "workflow-steps",
        "word_count",
        "ready",
    ];

    public static bool Contains(IRow row) => Names.Contains(row.Name);

    public static IEnumerable<IRow> Of(IReadOnlyList<IRow> rows) =>
        Names.Select(name => rows.Single(row => row.Name == name));
}
