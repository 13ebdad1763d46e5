namespace Waverless.Released;

/// <summary>A released commit, and the settings with which today's packages behave like it.</summary>
internal sealed record Release(string Name, string Commit, params string[] Settings)
{
    /// <summary>The latest release comes first.</summary>
    public static IReadOnlyList<Release> All { get; } =
    [
        new("1.3.0", "e6c359739") { LevelChange = ("1.3", "1.3"), HasLowerPins = true },
        new("1.2.0", "01e1b7b1f") { LevelChange = ("1.2", "1.3") },
        new("1.1.0", "dad11712", "Waverless:Defaults=1.1"),
        new("1.0.0", "d34db605", "Waverless:Defaults=1.0"),
        new(
            "6924a7f",
            "6924a7f",
            "Waverless:Defaults=1.0",
            "Waverless:Http:DetailedErrors=true",
            "Waverless:AttemptsMax=5"
        ),
    ];

    /// <summary>The levels of a further rolling update. Null if the release has no levels.</summary>
    public (string Released, string Today)? LevelChange { get; private init; }

    /// <summary>Whether the programs pin lower dependencies than today's packages accept.</summary>
    public bool HasLowerPins { get; private init; }

    /// <summary>The version of the release's packages in the local feed.</summary>
    public string PackageVersion => $"0.0.1-r{Commit}";

    /// <summary>Whether the release has workflows, jobs, entities and PostgreSQL.</summary>
    public bool IsNumbered => Name != Commit;

    /// <summary>Preprocessor symbols such as SINCE_1_0, for this release and the earlier ones.</summary>
    public IEnumerable<string> Symbols =>
        from release in All.SkipWhile(release => release != this)
        where release.IsNumbered
        select $"SINCE_{Version.Parse(release.Name).ToString(2).Replace('.', '_')}";
}
