namespace Waverless.Messaging.Memory;

/// <summary>A message on a simulated network.</summary>
internal sealed record MemoryPacket(MemoryTransport From, MemoryTransport To, ushort Kind)
{
    /// <summary>The content. Empty if the message only signals an event.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>Size in bytes, for the simulated throughput.</summary>
    public int Bytes => Body.Length;

    /// <summary>Whether the message must stay in order with other one-way messages.</summary>
    public bool IsPost { get; init; }

    /// <summary>
    /// Whether the message signals a closed connection. Such a message is delivered even if its
    /// sender has crashed.
    /// </summary>
    public bool IsClose { get; init; }

    /// <summary>Called when the message is lost.</summary>
    public Action? Lost { get; init; }

    /// <summary>
    /// Called when the connection is reset while the message is in transit. If null,
    /// <see cref="Lost"/> is called instead.
    /// </summary>
    public Action? Broken { get; init; }

    /// <summary>
    /// Called before the message is sent a second time. Null if it must not be duplicated.
    /// </summary>
    public Action? Duplicating { get; init; }
}
