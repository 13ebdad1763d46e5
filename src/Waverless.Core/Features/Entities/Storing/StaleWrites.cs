using System.Text.Json;
using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Finds writes of an entity that would undo the changes made since it was read.</summary>
internal static class StaleWrites
{
    /// <summary>The <see cref="CommitResult.FailedCondition"/> of a refused write.</summary>
    public const int Condition = int.MaxValue - 1;

    /// <summary>Returns whether a value has every member that has changed since an earlier value.</summary>
    /// <param name="earlier">The entity that the writer has received.</param>
    /// <param name="stored">The entity that would be replaced.</param>
    /// <param name="written">The new entity.</param>
    /// <param name="isRead">
    /// Whether the writer has also read the stored entity. It can then give a changed member any value but
    /// the earlier one.
    /// </param>
    public static bool KeepsChanges(
        ReadOnlyMemory<byte> earlier,
        ReadOnlyMemory<byte> stored,
        ReadOnlyMemory<byte> written,
        bool isRead
    )
    {
        if (
            MembersOf(earlier) is not { } before
            || MembersOf(stored) is not { } current
            || MembersOf(written) is not { } after
        )
        {
            return false;
        }

        return before
            .Keys.Union(current.Keys)
            .All(name =>
                AreEqual(before, current, name)
                || AreEqual(current, after, name)
                || (isRead && !AreEqual(before, after, name))
            );
    }

    private static bool AreEqual(
        Dictionary<string, JsonElement> one,
        Dictionary<string, JsonElement> other,
        string name
    ) =>
        one.TryGetValue(name, out var value)
            ? other.TryGetValue(name, out var second) && JsonElement.DeepEquals(value, second)
            : !other.ContainsKey(name);

    /// <summary>Returns null for a value that is not a JSON object.</summary>
    private static Dictionary<string, JsonElement>? MembersOf(ReadOnlyMemory<byte> json)
    {
        try
        {
            var members = new Dictionary<string, JsonElement>();
            foreach (var member in JsonElement.Parse(json.Span).EnumerateObject())
            {
                members[member.Name] = member.Value;
            }

            return members;
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
