using System.Text.Json.Serialization.Metadata;

namespace Waverless.RabbitMQ;

/// <summary>Finds the envelopes that would run with empty values below level 1.3.</summary>
/// <remarks>Other functions keep the whole body at these levels, because they can open it.</remarks>
internal sealed class UnreadEnvelopes(JsonTypeInfo? parameter)
{
    private readonly HashSet<string> _members =
        parameter is { PolymorphismOptions: null }
        && !parameter.Properties.Any(one => one.IsExtensionData)
            ? [.. parameter.Properties.Select(one => Normalize(one.Name))]
            : [];

    /// <summary>Returns whether the parameter would lose values in the envelope.</summary>
    public bool NeedsContent(Envelope raw, Envelope opened)
    {
        var outer = NamesIn(raw);
        return _members.Count > 0
            && !_members.Overlaps(opened.IsCloudEvent ? ["DATA", "DATABASE64"] : ["MESSAGE"])
            && (!_members.Overlaps(outer) || _members.Overlaps(NamesIn(opened).Except(outer)));
    }

    public bool ReadsAnyMemberOf(Envelope opened) =>
        _members.Count == 0 || _members.Overlaps(NamesIn(opened));

    // Functions read all built-in naming policies.
    private static string Normalize(string name) =>
        name.Replace("_", "").Replace("-", "").ToUpperInvariant();

    private static string[] NamesIn(Envelope body) =>
        [.. JsonBody.MembersOf(JsonBody.Parse(body.Payload)).Select(one => Normalize(one.Name))];
}
