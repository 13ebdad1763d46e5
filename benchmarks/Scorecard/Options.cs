namespace Scorecard;

/// <summary>The parsed command line.</summary>
/// <param name="JsonFile">Path of a JSON file for the results. Null for no file.</param>
/// <param name="Only">Parts of the names of the benchmarks to run. Empty to run all.</param>
/// <param name="Long">Whether to run benchmarks that take minutes.</param>
internal sealed record Options(string? JsonFile, IReadOnlyList<string> Only, bool Long)
{
    /// <summary>Whether to run only the benchmarks of <see cref="Lead"/>.</summary>
    public bool IsLeadOnly { get; init; }

    /// <summary>Time after which a warm-up ends.</summary>
    public TimeSpan WarmUpTimeout { get; init; }

    /// <summary>Time after which no further benchmark begins.</summary>
    public TimeSpan Budget { get; init; }

    /// <summary>
    /// Parses the command line. Prints an error and returns null if it is invalid.
    /// </summary>
    public static Options? Parse(string[] args)
    {
        string? json = null;
        List<string> only = [];
        var isLong = false;
        var isLeadOnly = false;
        var (warm, budget) = (30u, uint.MaxValue);
        for (var index = 0; index < args.Length; index++)
        {
            var value = index + 1 < args.Length ? args[index + 1] : null;
            switch (args[index])
            {
                case "--long":
                    isLong = true;
                    break;
                case "--lead":
                    isLeadOnly = true;
                    break;
                case "--json" when value is not null:
                    json = value;
                    index++;
                    break;
                case "--only" when value is not null:
                    only.Add(value);
                    index++;
                    break;
                case "--warm" when uint.TryParse(value, out warm):
                case "--budget" when uint.TryParse(value, out budget):
                    index++;
                    break;
                default:
                    Console.Error.WriteLine(
                        $"Unknown option '{args[index]}'; "
                            + "expected [--json FILE] [--lead] [--long] [--warm SECONDS] "
                            + "[--budget SECONDS] [--only PART-OF-A-ROW'S-NAME]..."
                    );
                    return null;
            }
        }

        return new Options(json, only, isLong)
        {
            IsLeadOnly = isLeadOnly,
            WarmUpTimeout = TimeSpan.FromSeconds(warm),
            Budget = TimeSpan.FromSeconds(budget),
        };
    }

    /// <summary>Returns the selected benchmarks, in the order of the command line.</summary>
    public IEnumerable<IRow> Select(IReadOnlyList<IRow> rows) =>
        Only.DefaultIfEmpty("").SelectMany(part => Matching(rows, part)).Distinct();

    /// <summary>Returns the benchmarks that <c>--only</c> can select, the leading ones first.</summary>
    public IEnumerable<IRow> Offered(IReadOnlyList<IRow> rows) =>
        IsLeadOnly ? Lead.Of(rows) : Lead.Of(rows).Union(rows);

    /// <summary>Returns a value of <c>--only</c> that selects no row, or null.</summary>
    public string? FindUnknown(IReadOnlyList<IRow> rows) =>
        Only.FirstOrDefault(part => !Matching(rows, part).Any());

    private IEnumerable<IRow> Matching(IReadOnlyList<IRow> rows, string part) =>
        Offered(rows).Where(row => row.Name.Contains(part, StringComparison.OrdinalIgnoreCase));
}
