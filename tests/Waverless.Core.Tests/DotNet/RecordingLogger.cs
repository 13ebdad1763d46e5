using Microsoft.Extensions.Logging;

namespace Waverless.Runtime.Managed;

internal sealed class RecordingLogger : TextLog, ILogger<ManagedRuntime>
{
    private readonly List<(int Id, string Message, Exception? Exception)> entries = [];

    public IReadOnlyList<(int Id, string Message, Exception? Exception)> Entries
    {
        get
        {
            lock (entries)
            {
                return [.. entries];
            }
        }
    }

    /// <summary>Completes when an entry with the given event id was logged.</summary>
    public async Task WaitForAsync(int id)
    {
        while (!Entries.Any(entry => entry.Id == id))
        {
            await Task.Yield();
        }
    }

    protected override void Hear(LogLevel level, int id, string text, Exception? exception)
    {
        lock (entries)
        {
            entries.Add((id, text, exception));
        }
    }
}
