using System.Globalization;

namespace Waverless.Released;

/// <summary>A build of the released programs.</summary>
internal enum Form
{
    /// <summary>Compiled and run with the packages of the release.</summary>
    Original,

    /// <summary>Compiled with the packages of the release, and run with today's.</summary>
    Binary,

    /// <summary>Compiled and run with today's packages.</summary>
    Source,
}

internal sealed record Options
{
    public IReadOnlyList<Release> Releases { get; private init; } = Release.All;

    /// <summary>Null selects the binary form, and for the latest release also the source form.</summary>
    public Form? OnlyForm { get; private init; }

    /// <summary>Names such as "Hosting", or "update". Empty selects all.</summary>
    public IReadOnlyList<string> Projects { get; private init; } = [];

    /// <summary>Patterns for the full names of test methods. Empty selects all.</summary>
    public IReadOnlyList<string> Methods { get; private init; } = [];

    public bool IsRecording { get; private init; }

    public int Jobs { get; private init; } = Math.Max(1, Environment.ProcessorCount / 2);

    public string Cache { get; private init; } =
        Path.GetFullPath(
            Environment.GetEnvironmentVariable("WAVERLESS_RELEASED_CACHE")
                ?? Path.Combine(Repository.Root, "artifacts", "released")
        );

    public static Options Parse(string[] arguments) =>
        arguments.Chunk(2).Aggregate(new Options(), (options, pair) => options.With(pair));

    public bool Includes(string project) => Projects.Count == 0 || Projects.Contains(project);

    private static Release Find(string name) =>
        Release.All.FirstOrDefault(release => release.Name == name)
        ?? throw new CheckException(
            $"'{name}' is not a release. Use {string.Join(", ", Release.All.Select(r => r.Name))}."
        );

    private Options With(string[] option) =>
        option switch
        {
            ["--release", var names] => this with { Releases = [.. names.Split(',').Select(Find)] },
            ["--record", var names] => With(["--release", names]) with { IsRecording = true },
            ["--form", "original"] => this with { OnlyForm = Form.Original },
            ["--form", "binary"] => this with { OnlyForm = Form.Binary },
            ["--form", "source"] => this with { OnlyForm = Form.Source },
            ["--project", var names] => this with { Projects = names.Split(',') },
            ["--method", var patterns] => this with { Methods = patterns.Split(',') },
            ["--cache", var folder] => this with { Cache = Path.GetFullPath(folder) },
            ["--jobs", var text]
                when int.TryParse(text, CultureInfo.InvariantCulture, out var jobs) && jobs > 0 =>
                this with
                {
                    Jobs = jobs,
                },
            _ => throw new CheckException(
                $"'{string.Join(' ', option)}' is not an option. See docs/internals/released-programs.md."
            ),
        };
}
