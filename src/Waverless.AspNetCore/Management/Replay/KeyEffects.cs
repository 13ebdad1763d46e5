using System.Text.Json;
using Waverless.AspNetCore.Management.Keys;
using Waverless.Cluster.Views;
using Waverless.History;
using Waverless.Views;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// Finds the functions that were triggered by changes to a key. It searches the invocation history,
/// which records the commit that triggered each invocation.
/// </summary>
internal static class KeyEffects
{
    /// <summary>
    /// Returns the functions that a key's changes have triggered, grouped by the revision number of
    /// the change.
    /// </summary>
    public static async Task<ILookup<ulong, string>> FindAsync(
        NodeViews views,
        KeyLocation place,
        JsonElement read,
        CancellationToken ct
    )
    {
        var changes = read.GetProperty("changes").EnumerateArray().ToList();
        if (changes.Count == 0)
        {
            return Enumerable
                .Empty<(ulong, string)>()
                .ToLookup(item => item.Item1, item => item.Item2);
        }

        var key = place.Key.ToString();
        var query = ViewQuery
            .Empty.With("key", key)
            .With("since", changes[^1].GetProperty("time").GetString())
            .With("limit", $"{HistoryLimits.PageMax}");
        var answer = await views.ReadAsync(HistoryView.ViewName, query, ct);
        using var found = JsonDocument.Parse(answer.Code is null ? answer.Json : "{}"u8.ToArray());
        var begins = $"{place.Partition}/";
        var effects = new HashSet<(ulong Revision, string Function)>();
        if (found.RootElement.TryGetProperty(HistoryView.ViewName, out var entries))
        {
            foreach (var entry in entries.EnumerateArray())
            {
                var cause = entry.GetProperty("cause");
                if (
                    cause.TryGetProperty("key", out var changed)
                    && changed.ValueEquals(key)
                    && cause.TryGetProperty("message", out var source)
                    && source.GetString()!.StartsWith(begins, StringComparison.Ordinal)
                )
                {
                    effects.Add(
                        (
                            cause.GetProperty("revision").GetUInt64(),
                            entry.GetProperty("function").GetString()!
                        )
                    );
                }
            }
        }

        return effects.ToLookup(effect => effect.Revision, effect => effect.Function);
    }

    /// <summary>Writes a list of key changes and adds the triggered functions to each change.</summary>
    public static void Write(Utf8JsonWriter json, JsonElement read, ILookup<ulong, string> setOff)
    {
        foreach (var member in read.EnumerateObject())
        {
            if (member.Name != "changes")
            {
                member.WriteTo(json);
                continue;
            }

            json.WriteStartArray(member.Name);
            foreach (var change in member.Value.EnumerateArray())
            {
                json.WriteStartObject();
                foreach (var detail in change.EnumerateObject())
                {
                    detail.WriteTo(json);
                }

                WriteFunctions(json, setOff[change.GetProperty("revision").GetUInt64()]);
                json.WriteEndObject();
            }

            json.WriteEndArray();
        }
    }

    private static void WriteFunctions(Utf8JsonWriter json, IEnumerable<string> functions)
    {
        json.WriteStartArray("setOff");
        foreach (var function in functions)
        {
            json.WriteStringValue(function);
        }

        json.WriteEndArray();
    }
}
