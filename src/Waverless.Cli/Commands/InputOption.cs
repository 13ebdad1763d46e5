using System.CommandLine;
using System.Net.Http.Headers;
using System.Text;

namespace Waverless.Cli.Commands;

/// <summary>
/// Reads the data that a command sends, from the command line, a file or standard input.
/// </summary>
internal static class InputOption
{
    public static Option<string?> File { get; } =
        new("--file")
        {
            Description = "Reads the data from this file. '-' is standard input",
            HelpName = "PATH",
        };

    /// <summary>Returns the data. Null if there is none.</summary>
    /// <param name="run">The running command.</param>
    /// <param name="text">Data from the command line. Null if there is none.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="ToolException">Both a text argument and a file are given.</exception>
    public static async Task<HttpContent?> ReadInputAsync(
        this CommandRun run,
        string? text,
        CancellationToken ct
    )
    {
        if (run.Get(File) is not { } path)
        {
            return text is null ? null : new ByteArrayContent(Encoding.UTF8.GetBytes(text));
        }

        if (text is not null)
        {
            throw ToolException.Usage($"Specify either '{text}' or --file, but not both.");
        }

        if (path != "-")
        {
            return new ByteArrayContent(
                await System.IO.File.ReadAllBytesAsync(run.Terminal.PathOf(path), ct)
            );
        }

        // Read the whole input first, so that the request has a Content-Length.
        using var bytes = new MemoryStream();
        await using var input = run.Terminal.OpenInput();
        await input.CopyToAsync(bytes, ct);
        return new ByteArrayContent(bytes.ToArray());
    }

    /// <summary>Parses the value of <c>--type</c>.</summary>
    public static MediaTypeHeaderValue MediaTypeOf(string type) =>
        MediaTypeHeaderValue.TryParse(type, out var media)
            ? media
            : throw ToolException.Usage(
                $"--type is '{type}'; expected a media type such as text/plain."
            );
}
