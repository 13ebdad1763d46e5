namespace Waverless.Cli.Commands;

/// <summary>Shows the progress of work that can take long.</summary>
internal static class LongWork
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    /// <summary>Waits for work, and prints its state whenever the state has changed.</summary>
    public static async Task ShowAsync(this CommandRun run, Task work, Func<string> describe)
    {
        var shown = "";
        while (await Task.WhenAny(work, Task.Delay(ProgressInterval, run.Terminal.Time)) != work)
        {
            if (describe() is var state && state != shown)
            {
                run.Output.Note(shown = state);
            }
        }

        await work;
    }
}
