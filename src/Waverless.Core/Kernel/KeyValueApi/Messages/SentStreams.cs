using Waverless.Apps;

namespace Waverless.Kv.Messages;

/// <summary>Receives the streams that are sent as payloads, and keeps them until their commit.</summary>
internal sealed class SentStreams : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<PayloadContent> _contents = [];

    /// <summary>Whether the streams are kept in memory, because they become part of a row.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Returns whether a batch has a stream. Such a message is the only one in its batch.</summary>
    public static bool AreIn(KvBatch batch) =>
        batch.Messages is [{ Options.Content.IsReceived: false }];

    /// <summary>Reads the stream of a message, if it has one, up to the limit of its function.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="app">App of the sender.</param>
    /// <param name="message">The message. Its commit refuses a stream that is too long.</param>
    /// <param name="ct">Cancels the reads.</param>
    public ValueTask ReceiveAsync(
        CatalogSnapshot catalog,
        string app,
        Message message,
        CancellationToken ct
    )
    {
        if (message.Options.Content is not { IsReceived: false } content)
        {
            return default;
        }

        lock (_lock)
        {
            _contents.Add(content);
        }

        var target = message.Resolve(app);
        return catalog.TryFind(target.App, target.Function, out var function)
            ? content.ReceiveAsync(
                IsInMemory ? null : catalog.Plugins.Find<PayloadStore>()?.Files,
                PayloadLimits.Of(catalog).For(function),
                ct
            )
            : default;
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _contents.ForEach(content => content.Dispose());
        }
    }
}
