using Samples;

namespace QuickStart.Checking;

/// <summary>
/// Starts the host on a free port with a temporary folder, and runs everything that the README
/// shows
/// over HTTP.
/// </summary>
internal static class SelfCheck
{
    public static async Task<int> RunAsync(QuickStartSettings asked)
    {
        var folder = Directory.CreateTempSubdirectory("waverless-quickstart-").FullName;
        var settings = asked with { Urls = "http://127.0.0.1:0", DataFolder = folder };
        try
        {
            await using var app = QuickStartHost.Build(settings);

            // One step uploads a broken package, which the node rejects (5002).
            var log = new LogCheck(5002);
            app.Services.GetRequiredService<ILoggerFactory>().AddProvider(log);
            await app.StartAsync();
            Greeting.Print(Console.Out, app.Urls, settings);
            using var client = new CheckClient(new Uri(app.Urls.First()));
            var failed = await RunAllAsync(client, settings);
            await app.StopAsync();
            return log.Verify() && failed == 0 ? ExitCodes.Success : ExitCodes.Failure;
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static async Task<int> RunAllAsync(CheckClient client, QuickStartSettings settings)
    {
        (string Name, Func<Task> Run)[] steps =
        [
            ("a fresh sandbox answers", () => FunctionSteps.SayHelloAsync(client)),
            ("a posted text is counted", () => WordCountSteps.CountBodyAsync(client)),
            ("an empty text is counted", () => WordCountSteps.CountNothingAsync(client)),
            ("the file is counted", () => WordCountSteps.CountFileAsync(client, settings)),
            ("a function triggers itself", () => FunctionSteps.RunChainAsync(client)),
            ("an app is uploaded", () => UploadSteps.UploadAsync(client)),
            ("a broken upload is rejected", () => UploadSteps.UploadBrokenAsync(client)),
            ("a wrong method is rejected", () => FunctionSteps.UseWrongMethodAsync(client)),
        ];
        var failed = 0;
        foreach (var (index, step) in steps.Index())
        {
            Console.WriteLine();
            Console.WriteLine($"{index + 1}. {step.Name}");
            failed += await PassesAsync(step.Run) ? 0 : 1;
        }

        Console.WriteLine();
        Console.WriteLine(
            failed == 0 ? $"All {steps.Length} steps passed." : $"{failed} steps failed."
        );
        return failed;
    }

    private static async Task<bool> PassesAsync(Func<Task> step)
    {
        try
        {
            await step();
            Console.WriteLine("   ok");
            return true;
        }
        catch (Exception e)
            when (e is CheckFailedException or HttpRequestException or TaskCanceledException)
        {
            Console.WriteLine($"   FAILED: {e.Message}");
            return false;
        }
    }
}
