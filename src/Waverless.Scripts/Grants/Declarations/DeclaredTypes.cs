using System.Text.Json;
using Waverless.Runtime.Managed;

namespace Waverless.Scripts.Grants;

/// <summary>The types of an app's grants, with names that are the same in both languages.</summary>
internal sealed class DeclaredTypes
{
    private readonly Dictionary<NamedType, string> _names = [];

    public DeclaredTypes(IReadOnlyList<BoundGrant> grants)
    {
        var arguments = grants
            .SelectMany(grant => grant.Parameters)
            .Select(parameter => parameter.Shape)
            .ToList();
        var results = grants.Select(grant => grant.Result?.Shape).OfType<JsonShape>().ToList();
        All = JsonShape.TypesIn([.. arguments, .. results], isInput: false);
        Inputs = [.. JsonShape.TypesIn(arguments, isInput: true)];
        Outputs = [.. JsonShape.TypesIn(results, isInput: false)];
        HashSet<string> taken = ["Host"];
        var byName = All.Select(one => one.Type).Distinct().ToLookup(PlainName);
        foreach (var type in All)
        {
            var name = PlainName(type.Type);
            var owner =
                byName[name].Count() == 1
                    ? null
                    : type.Type.DeclaringType?.Name ?? type.Type.Namespace?.Split('.')[^1];

            // The keywords of both languages begin with a lowercase letter.
            name = Identifier(owner + name);
            _names[type] = Unique(char.ToUpperInvariant(name[0]) + name[1..], taken);
        }
    }

    public List<NamedType> All { get; }

    public HashSet<NamedType> Inputs { get; }

    public HashSet<NamedType> Outputs { get; }

    public string this[NamedType type] => _names[type];

    public static string Identifier(string text)
    {
        var name = string.Concat(text.Where(c => char.IsLetterOrDigit(c) || c == '_'));
        return name.Length == 0 || char.IsDigit(name[0]) ? "_" + name : name;
    }

    public static string Unique(string name, HashSet<string> taken)
    {
        var unique = name;
        for (var number = 2; !taken.Add(unique); number++)
        {
            unique = $"{name}{number}";
        }

        return unique;
    }

    /// <summary>Returns a string literal that is valid in both languages.</summary>
    public static string Quote(string text) => $"\"{JsonEncodedText.Encode(text)}\"";

    /// <summary>Returns whether a call can end before a parameter.</summary>
    public static bool CanOmit(BoundGrant grant, int index) =>
        grant.Parameters.Skip(index).All(parameter => parameter.IsOptional || parameter.IsRest);

    private static string PlainName(Type type) =>
        type.Name.Contains("AnonymousType", StringComparison.Ordinal)
            ? "Result"
            : Identifier(
                TypeText
                    .Of(type)
                    .Split("__")[^1]
                    .Replace("<", "Of")
                    .Replace(",", "And")
                    .Replace("[]", "Array")
            );
}
