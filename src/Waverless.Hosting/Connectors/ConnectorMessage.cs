using System.Collections.ObjectModel;
using System.Diagnostics;
using Waverless.Kv;

namespace Waverless.Hosting.Connectors;

/// <summary>A message from a source, or for a sink.</summary>
public sealed record ConnectorMessage
{
    /// <summary>The body. The memory must stay unchanged until the message is stored.</summary>
    public required ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>
    /// Identifies the message. A source's later message with this id and tenant is dropped within
    /// <c>IdempotencyRetention</c>. Null if it has no id. A sink gets the same id for each attempt.
    /// </summary>
    public string? Id { get; init; }

    /// <summary>Whether the body is JSON. A sink gets true for objects and arrays.</summary>
    public bool IsJson { get; init; }

    /// <summary>Why a source cannot read the message, which becomes a dead letter. Null otherwise.</summary>
    public string? Error { get; init; }

    /// <summary>The tenant. Null if there is none, and always in a host without tenants.</summary>
    public string? Tenant { get; init; }

    /// <summary>The header in which a source expects the tenant, for errors. Null for none.</summary>
    public string? TenantHeader { get; init; }

    /// <summary>Messages with the same key are handled in their order. Null for any order.</summary>
    public string? OrderingKey { get; init; }

    /// <summary>Priority among the waiting messages. Later work inherits the priority.</summary>
    public MessagePriority Priority { get; init; } = MessagePriority.Normal;

    /// <summary>
    /// A source's message is dropped unless its first attempt starts before this time. Null if the message
    /// does not expire, and always for a sink.
    /// </summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The headers of the work, as in <c>FunctionContext.Headers</c>.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } =
        ReadOnlyDictionary<string, string>.Empty;

    /// <summary>
    /// A source names the headers that describe only this message, such as its type. A sink gets the names of
    /// those that still have the received value, so that it can omit them.
    /// </summary>
    public IReadOnlyCollection<string> TrackedHeaders { get; init; } = [];

    /// <summary>The trace that the message continues. The default value if there is none.</summary>
    public ActivityContext Trace { get; init; }
}
