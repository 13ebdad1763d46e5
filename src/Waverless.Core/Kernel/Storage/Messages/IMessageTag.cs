using Waverless.Apps;
using Waverless.Events;

namespace Waverless.Kv.Messages;

/// <summary>Data of a feature that a message stores in the key of its event. Immutable.</summary>
internal interface IMessageTag
{
    /// <summary>Functions that can run after the target. The sender needs the permission for them.</summary>
    FunctionAddress[] Followers { get; }

    /// <summary>Selects the partition of a message without keys. Null to keep the message's home.</summary>
    string? Spread { get; }

    /// <summary>Returns the key of the event.</summary>
    /// <param name="request">The key that the event would have without the tag.</param>
    /// <param name="sender">Baggage of the sender.</param>
    byte[] ToKey(ReadOnlySpan<byte> request, Baggage sender);
}
