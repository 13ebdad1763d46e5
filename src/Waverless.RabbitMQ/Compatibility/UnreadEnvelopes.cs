using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.RabbitMQ;

/// <summary>Finds the envelopes that would run with empty values below level 1.3, to refuse them.</summary>
/// <param name="contractOf">Returns the contract with which the function reads a body.</param>
internal sealed class UnreadEnvelopes(Func<ReadOnlyMemory<byte>, JsonTypeInfo?> contractOf)
{
    /// <summary>Returns whether the serializer sets no member, or misses one that the content has.</summary>
    public bool LosesValues(Envelope raw, Envelope opened)
    {
        // A parameter with a place for the content can open the envelope itself.
        string[] content = opened.IsCloudEvent ? ["data", "data_base64"] : ["message"];
        if (
            contractOf(raw.Payload)
                is not { PolymorphismOptions: null, Properties.Count: > 0 } outer
            || outer.Properties.Any(one =>
                one.IsExtensionData || content.Contains(one.Name, StringComparer.OrdinalIgnoreCase)
            )
        )
        {
            return false;
        }

        var bound = BoundMembersOf(outer, raw);
        return bound.Count == 0
            || !bound.IsSupersetOf(BoundMembersOf(contractOf(opened.Payload) ?? outer, opened));
    }

    // Positions are the same for all naming policies.
    private static HashSet<int> BoundMembersOf(JsonTypeInfo contract, Envelope body)
    {
        var comparer = contract.Options.PropertyNameCaseInsensitive
            ? StringComparer.OrdinalIgnoreCase
            : StringComparer.Ordinal;
        var sent = JsonBody
            .MembersOf(JsonBody.Parse(body.Payload))
            .Select(one => one.Name)
            .ToHashSet(comparer);
        return
        [
            .. from member in contract.Properties.Index()
            where sent.Contains(member.Item.Name) && CanBind(member.Item)
            select member.Index,
        ];

        bool CanBind(JsonPropertyInfo member) =>
            member.Set is not null
            || member.AssociatedParameter is not null
            || (
                member.ObjectCreationHandling
                ?? contract.PreferredPropertyObjectCreationHandling
                ?? contract.Options.PreferredObjectCreationHandling
            ) == JsonObjectCreationHandling.Populate;
    }
}
