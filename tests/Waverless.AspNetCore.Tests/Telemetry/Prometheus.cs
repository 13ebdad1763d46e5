using System.ComponentModel;
using System.Diagnostics;
using System.Text.Json;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>
/// A local Prometheus server, and promtool. Both are in Debian's package <c>prometheus</c>.
/// </summary>
internal sealed class Prometheus : IAsyncDisposable
{
    private readonly Process _process;
    private readonly HttpClient _client;

    private Prometheus(Process process, int port)
    {
        _process = process;
        _client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}/api/v1/") };
    }

    /// <summary>
    /// Starts a server with a configuration. Skips the test if Prometheus is not installed.
    /// </summary>
    public static Prometheus Start(string config, string folder)
    {
        var port = FreePorts.Find();
        var process = Run(
            "prometheus",
            $"--config.file={config}",
            $"--storage.tsdb.path={Path.Combine(folder, "series")}",
            $"--web.listen-address=127.0.0.1:{port}",
            "--log.level=error"
        );
        return new Prometheus(process, port);
    }

    /// <summary>Runs <c>promtool</c>.</summary>
    /// <returns>The exit code and the output.</returns>
    public static async Task<(int Code, string Said)> ToolAsync(
        string? input,
        params string[] arguments
    )
    {
        using var process = Run("promtool", arguments);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        var errors = process.StandardError.ReadToEndAsync();
        var said = await process.StandardOutput.ReadToEndAsync() + await errors;
        await process.WaitForExitAsync();
        return (process.ExitCode, said);
    }

    /// <summary>
    /// Sends a request, after waiting for the server. Fails if the server reports an error.
    /// </summary>
    public async Task<JsonElement> AskAsync(string path)
    {
        var text = await Eventually.FindAsync(async () =>
        {
            Assert.False(_process.HasExited, "prometheus has exited");
            try
            {
                return await _client.GetStringAsync(path);
            }
            catch (HttpRequestException e)
                when (e.StatusCode is null or >= (System.Net.HttpStatusCode)500)
            {
                return null;
            }
        });
        return JsonDocument.Parse(text).RootElement.GetProperty("data");
    }

    /// <summary>Returns the series that a query results in.</summary>
    public async Task<JsonElement.ArrayEnumerator> QueryAsync(string query) =>
        (await AskAsync($"query?query={Uri.EscapeDataString(query)}"))
            .GetProperty("result")
            .EnumerateArray();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private static Process Run(string program, params string[] arguments)
    {
        try
        {
            return Process.Start(
                new ProcessStartInfo(program, arguments)
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = program == "promtool",
                    RedirectStandardError = program == "promtool",
                }
            )!;
        }
        catch (Win32Exception)
        {
            Assert.Skip($"'{program}' is not in PATH. Install the Debian package 'prometheus'.");
            throw;
        }
    }
}
