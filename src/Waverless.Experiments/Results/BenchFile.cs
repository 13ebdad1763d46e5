using System.Text.Json;

namespace Waverless.Experiments.Results;

/// <summary>
/// A result file, described in docs/schema/bench-result.schema.json. The dashboard can compare such
/// files.
/// </summary>
internal sealed record BenchFile
{
    /// <summary>Name and version of the format.</summary>
    public const string CurrentFormat = "waverless-bench/1";

    public string Format { get; init; } = CurrentFormat;

    public required string Title { get; init; }

    /// <summary>Command line that created the file.</summary>
    public string? Command { get; init; }

    public required DateTimeOffset Time { get; init; }

    public MachineFacts? Machine { get; init; }

    public required IReadOnlyList<BenchRun> Runs { get; init; }

    public async Task WriteAsync(string path, CancellationToken ct)
    {
        // Write to a temporary file first, so that readers never see an incomplete file.
        var unfinished = path + ".unfinished";
        await using (var stream = File.Create(unfinished))
        {
            await JsonSerializer.SerializeAsync(stream, this, BenchJson.Default.BenchFile, ct);
            await stream.WriteAsync("\n"u8.ToArray(), ct);
        }

        File.Move(unfinished, path, overwrite: true);
    }
}
