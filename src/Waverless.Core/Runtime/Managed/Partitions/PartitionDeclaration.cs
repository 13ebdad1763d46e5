using System.Reflection;
using Waverless.Apps;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>The partition key that a function or its class declares.</summary>
/// <param name="Key">The declaration.</param>
/// <param name="IsOfClass">Whether the function's class declares the key.</param>
internal sealed record PartitionDeclaration(PartitionByAttribute Key, bool IsOfClass)
{
    /// <summary>Adds the key to a function.</summary>
    /// <exception cref="ArgumentException">The declaration is not valid.</exception>
    public FunctionDeclaration Apply(FunctionDeclaration function, MethodInfo? method)
    {
        string?[] places = [Key.Header, Key.Claim, Key.Query, Key.Member];
        var given = places.OfType<string>().Append(Key.Name).ToList();
        if (given.Count > 2 || given.Exists(string.IsNullOrWhiteSpace))
        {
            throw new ManifestEditor(function.Address, function.Manifest).Invalid(
                $"The partition key '{Key.Name}' is not valid; expected a name, and at most one of "
                    + "header, claim, query and member."
            );
        }

        var placeholder = Key.Name.Split('.')[^1];
        var source = new PartitionKeySource(Key.Name)
        {
            Declaration = $"{Key.Name}|{string.Join('|', places)}|{Key.KeyType?.Name}",
            Triggers =
            [
                .. function
                    .Placeholders.Templates.Select(one => new PartitionRule(
                        one.Pattern,
                        one.IndexOf(placeholder)
                    ))
                    .Where(rule => rule.Placeholder >= 0),
            ],
        };
        var body = function.Endpoint.Parameters.FirstOrDefault(one => one.Part is null)?.Type;
        var payload = method?.GetParameters().FirstOrDefault(one => one.ParameterType == body);
        return function with
        {
            PayloadName = function.PayloadName ?? payload?.Name,
            Manifest = function.Manifest with { PartitionBy = source },
            Reads = function.Reads.With(
                new(Key.Header is { } header ? [header] : [], Key.Claim is not null)
            ),
            ReadsQuery = function.ReadsQuery || Key.Query is not null,
        };
    }
}
