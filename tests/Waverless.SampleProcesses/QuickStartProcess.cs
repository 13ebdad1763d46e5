namespace Waverless.SampleProcesses;

/// <summary>A running QuickStart sample.</summary>
public sealed class QuickStartProcess : IAsyncDisposable
{
    private QuickStartProcess(ChildProcess child, Uri address)
    {
        Child = child;
        Http = new HttpClient { BaseAddress = address, Timeout = TimeSpan.FromMinutes(3) };
    }

    /// <summary>The process.</summary>
    public ChildProcess Child { get; }

    /// <summary>HTTP client for the sample.</summary>
    public HttpClient Http { get; }

    /// <summary>Starts the sample on a free port and waits until it is ready.</summary>
    /// <param name="dataFolder">Data folder.</param>
    /// <param name="logsEvents">Whether the output has the information messages about events.</param>
    public static async Task<QuickStartProcess> StartAsync(
        string dataFolder,
        bool logsEvents = false
    )
    {
        var child = ChildProcess.Start(
            "QuickStart",
            ["--urls", "http://127.0.0.1:0", "--data", dataFolder, "--words", "1"],
            new Dictionary<string, string>
            {
                ["Logging__LogLevel__Waverless.Events"] = logsEvents ? "Information" : "Warning",
            }
        );
        try
        {
            const string Announced = "listens on ";
            var line = await child.WaitForLineAsync(Announced);
            var start = line.IndexOf(Announced, StringComparison.Ordinal) + Announced.Length;
            return new QuickStartProcess(child, new Uri(line[start..]));
        }
        catch
        {
            await child.DisposeAsync();
            throw;
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Child.DisposeAsync();
    }
}
