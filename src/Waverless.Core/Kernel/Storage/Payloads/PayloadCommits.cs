using Waverless.Events;

namespace Waverless.Kv;

/// <summary>Replaces the large payloads of events with references, while a commit is built.</summary>
/// <remarks>Add the event next, and apply the commit through <see cref="PayloadStore"/>.</remarks>
internal static class PayloadCommits
{
    /// <summary>Returns the reference to content in an event with a context.</summary>
    public static PayloadRef ReferenceIn(this PayloadContent content, in WorkContext context) =>
        new(
            PayloadKeys.Of(content.Hash, context.Baggage.Tenant),
            content.Length,
            content.IsAttachment
        );

    /// <summary>Moves the body of a message to a blob, and returns the record to store.</summary>
    /// <param name="commit">The commit.</param>
    /// <param name="record">The message. The values and the query of a request stay in the record.</param>
    /// <param name="isAccepted">See <see cref="CarriedPayload.IsAccepted"/>.</param>
    public static EventRecord Detach(this Commit commit, EventRecord record, bool isAccepted)
    {
        var body = record.Body;
        var content = new PayloadContent(body);
        var reference = content.ReferenceIn(record.Context);
        commit.Carry(new(reference) { Content = content, IsAccepted = isAccepted });
        return record with { Payload = record.Payload[..^body.Length], Stored = reference };
    }

    /// <summary>Copies the blob of an event that a commit takes from a partition, if it has one.</summary>
    public static void CopyPayload(this Commit commit, EventRecord record, PartitionId from)
    {
        if (record.Stored is { } reference)
        {
            commit.Carry(new(reference) { From = from, IsAccepted = true });
        }
    }
}
