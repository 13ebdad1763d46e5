using System.Text.Json;
using Waverless.Experiments.Reports;
using Waverless.Experiments.Results;

namespace Waverless.Cli.Bench;

/// <summary>Writes results as JSON and as an HTML page with the same name.</summary>
internal static class ResultFiles
{
    /// <summary>Checks that the result file can be written. Called before a benchmark runs.</summary>
    /// <exception cref="ToolException">
    /// The file name is invalid, or the file is not a result file.
    /// </exception>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public static async Task CheckAsync(string path, bool append, CancellationToken ct)
    {
        if (!string.Equals(Path.GetExtension(path), ".json", StringComparison.OrdinalIgnoreCase))
        {
            throw ToolException.Usage($"--out is '{path}'; expected a name that ends in .json.");
        }

        if (append && File.Exists(path))
        {
            await ReadAsync(path, ct);
        }

        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await using var tried = File.Open(path, FileMode.Append);
        if (tried.Length == 0)
        {
            tried.Close();
            File.Delete(path);
        }
    }

    /// <summary>Writes the JSON file and the HTML page.</summary>
    /// <param name="path">Path of the JSON file.</param>
    /// <param name="file">Results to write.</param>
    /// <param name="append">Whether to keep the runs that are already in the file.</param>
    /// <param name="ct">Cancels the operation.</param>
    public static async Task WriteAsync(
        string path,
        BenchFile file,
        bool append,
        CancellationToken ct
    )
    {
        if (append && File.Exists(path))
        {
            var before = await ReadAsync(path, ct);
            file = file with { Title = before.Title, Runs = [.. before.Runs, .. file.Runs] };
        }

        await file.WriteAsync(path, ct);
        await using var page = File.CreateText(Path.ChangeExtension(path, ".html"));
        ReportPage.Write(page, file);
    }

    /// <summary>Reads a result file.</summary>
    /// <exception cref="ToolException">The file is not a result file.</exception>
    public static async Task<BenchFile> ReadAsync(string path, CancellationToken ct)
    {
        try
        {
            await using var stream = File.OpenRead(path);
            var file = await JsonSerializer.DeserializeAsync(
                stream,
                BenchJson.Default.BenchFile,
                ct
            );
            return file is { Format: BenchFile.CurrentFormat }
                ? file
                : throw InvalidFile(path, $"its format is '{file?.Format}'");
        }
        catch (JsonException e)
        {
            throw InvalidFile(path, e.Message);
        }
    }

    private static ToolException InvalidFile(string path, string reason) =>
        new(
            ExitCode.Failed,
            "not_a_result",
            $"'{path}' is not a result file of 'waverless bench': {reason}; "
                + $"expected the format '{BenchFile.CurrentFormat}'."
        );
}
