using System.Text.Json;
using Waverless.Kv;
using Waverless.Views;

namespace Waverless.History;

/// <summary>Returns the changes of a key. Runs on the node that owns the key's partition.</summary>
internal sealed class KeyChangesView(KeyHistory past) : INodeView
{
    public const string ViewName = "kv/changes";

    public string Name => ViewName;

    public bool IsPublic => false;

    public IViewMerge? Merge => null;

    public ValueTask<ViewResponse> ReadAsync(ViewQuery query, CancellationToken ct)
    {
        if (KeyArguments.Read(query, out var about) is { } refused)
        {
            return new(refused);
        }

        if (!query.TryGetNumber("limit", 1, HistoryLimits.PageMax, 100, out var limit))
        {
            return new(
                ViewResponse.Error(ViewResponse.BadRequest, "Expected 'limit' from 1 to 1000.")
            );
        }

        var moment = new ChangeQuery(about.UpTo, about.UntilMs, (int)limit);
        var found = past.Read(about.Partition, about.Key, moment);
        return new(ViewResponse.Of(json => Write(json, found)));
    }

    private static void Write(Utf8JsonWriter json, KeyChanges found)
    {
        json.WriteStartArray("changes");
        foreach (var change in found.Changes)
        {
            json.WriteStartObject();
            json.WriteNumber("revision", change.Number);
            json.WriteString("time", DateTimeOffset.FromUnixTimeMilliseconds(change.TimeMs));
            json.WriteString("op", change.Kind.ToString().ToLowerInvariant());
            if (change.Value is { } value)
            {
                var blob = BlobDescriptor.Decode(value);
                json.WriteNumber("bytes", blob?.Length ?? value.Length);
            }

            if (change.Writer is { } writer)
            {
                json.WriteStartObject("by");
                json.WriteString("function", writer.Function.ToString());
                json.WriteString("invocation", writer.Invocation.ToString());
                json.WriteEndObject();
            }

            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteNumber("oldest", found.Floor + 1);
        if (!found.IsLast)
        {
            json.WriteString("next", $"{found.Changes[^1].Number}");
        }
    }
}
