namespace Waverless.Functions;

/// <summary>Delay, priority and order of a message.</summary>
public sealed class MessageOptions
{
    /// <summary>
    /// Minimum time between the commit and the call of the function, in whole milliseconds.
    /// Default: 0.
    /// </summary>
    public TimeSpan Delay { get; init; }

    /// <summary>Priority of the message. If it is not set, the priority of the call applies.</summary>
    public MessagePriority Priority
    {
        get;
        init => (field, IsNormal) = (value, value == MessagePriority.Normal);
    }

    /// <summary>
    /// Key that identifies the message. A second message with the same key is dropped. Default:
    /// null.
    /// </summary>
    public string? IdempotencyKey { get; init; }

    /// <summary>
    /// Messages with the same ordering key are processed in order. Default: null.
    /// </summary>
    public string? OrderingKey { get; init; }

    /// <summary>
    /// Merges the message with the waiting message that has the same debounce key. Cannot be combined with
    /// <see cref="Delay"/> or <see cref="OrderingKey"/>. Default: null.
    /// </summary>
    public Debounce? Debounce { get; init; }

    /// <summary>Tenant or other group of the message. Default: null, for the key of the call.</summary>
    public string? FairnessKey { get; init; }

    internal bool IsNormal { get; private init; }
}
