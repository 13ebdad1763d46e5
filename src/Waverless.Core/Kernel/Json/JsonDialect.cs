using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Waverless.Serialization;

/// <summary>
/// Reads JSON that a sender wrote with another naming policy, such as <c>unitPrice</c> for
/// <c>unit_price</c>. The receiver's own contract would skip these members.
/// </summary>
internal sealed class JsonDialect
{
    /// <summary>Maximum number of names that are searched for in each value.</summary>
    private const int NamesMax = 32;

    public static readonly JsonNamingPolicy?[] Policies =
    [
        JsonNamingPolicy.CamelCase,
        null,
        JsonNamingPolicy.SnakeCaseLower,
        JsonNamingPolicy.KebabCaseLower,
        JsonNamingPolicy.SnakeCaseUpper,
        JsonNamingPolicy.KebabCaseUpper,
    ];

    private readonly byte[][] _own;
    private readonly byte[][] _foreign;
    private readonly Lazy<JsonTypeInfo?> _contract;

    private JsonDialect(JsonTypeInfo type, JsonNamingPolicy? policy, List<string> members)
    {
        var ownPolicy = type.Options.PropertyNamingPolicy;
        var comparer = type.Options.PropertyNameCaseInsensitive
            ? StringComparer.OrdinalIgnoreCase
            : StringComparer.Ordinal;
        var names = members
            .Select(member => (Own: NameOf(member, ownPolicy), Foreign: NameOf(member, policy)))
            .Where(name => !comparer.Equals(name.Own, name.Foreign))
            .Take(NamesMax)
            .ToList();
        _own = [.. names.Select(name => Encoding.UTF8.GetBytes($"\"{name.Own}\":"))];
        _foreign = [.. names.Select(name => Encoding.UTF8.GetBytes($"\"{name.Foreign}\":"))];
        _contract = new(() =>
        {
            var options = new JsonSerializerOptions(type.Options) { PropertyNamingPolicy = policy };
            options.MakeReadOnly();
            try
            {
                return options.GetTypeInfo(type.Type);
            }
            catch (InvalidOperationException)
            {
                // Another member declares the foreign name, so the receiver's own contract reads it.
                return null;
            }
        });
    }

    /// <summary>Returns the naming policies whose JSON a contract cannot read.</summary>
    public static JsonDialect[] Of(JsonTypeInfo type)
    {
        var members = WholeContract
            .PartsOf(type)
            .Prepend(type)
            .SelectMany(part => part.Properties)
            .Where(property => property.Set is not null || property.AssociatedParameter is not null)
            .Select(property =>
                (Json: property.Name, (property.AttributeProvider as MemberInfo)?.Name)
            )
            .Where(one =>
                one.Name is not null
                && one.Json == NameOf(one.Name, type.Options.PropertyNamingPolicy)
            )
            .Select(one => one.Name!)
            .Distinct()
            .ToList();
        return
        [
            .. Policies
                .Select(policy => new JsonDialect(type, policy, members))
                .Where(dialect => dialect._own.Length > 0),
        ];
    }

    /// <summary>Returns the contract that reads the JSON. Null for the receiver's own contract.</summary>
    public static JsonTypeInfo? Choose(JsonDialect[] dialects, ReadOnlySpan<byte> json)
    {
        var (best, most) = (default(JsonDialect), 0);
        foreach (var dialect in dialects)
        {
            if (dialect.CountNames(json) is var count && count > most)
            {
                (best, most) = (dialect, count);
            }
        }

        return best?._contract.Value;
    }

    private static string NameOf(string member, JsonNamingPolicy? policy) =>
        policy?.ConvertName(member) ?? member;

    /// <summary>Counts this policy's names. Returns 0 if the JSON has one of the receiver's names.</summary>
    private int CountNames(ReadOnlySpan<byte> json)
    {
        foreach (var name in _own)
        {
            if (json.IndexOf(name) >= 0)
            {
                return 0;
            }
        }

        var count = 0;
        foreach (var name in _foreign)
        {
            count += json.IndexOf(name) >= 0 ? 1 : 0;
        }

        return count;
    }
}
