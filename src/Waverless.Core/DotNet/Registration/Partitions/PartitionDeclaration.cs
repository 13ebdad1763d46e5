using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Waverless.Apps;
using Waverless.Functions;

namespace Waverless.Runtime.Managed;

/// <summary>The partition key that a function or its class declares.</summary>
/// <param name="Key">The declaration.</param>
/// <param name="IsOfClass">Whether the function's class declares the key.</param>
internal sealed record PartitionDeclaration(PartitionByAttribute Key, bool IsOfClass)
{
    private const string Kept = "A group and the arguments of its attributes are kept for binding.";

    /// <summary>Whether the key is the tenant. Set before the function is bound.</summary>
    public bool IsTenant { get; set; }

    /// <inheritdoc cref="PartitionKeySource.HasCopies"/>
    public bool HasCopies => IsTenant || (Key.Claim ?? Key.Header ?? Key.Query) is not null;

    /// <summary>Marks the parameters that receive the key, which a request can therefore omit.</summary>
    public EndpointDeclaration MarkCopies(EndpointDeclaration endpoint)
    {
        if (!HasCopies)
        {
            return endpoint;
        }

        var names = StringComparer.OrdinalIgnoreCase;
        var aliases = FindAliases(endpoint.Method).ToList();
        bool IsCopy(EndpointParameter one) =>
            one.Part is not null
            && (names.Equals(one.Name, Key.Name) || aliases.Contains(one.Name))
            && PartitionKeyPlace.Supports(Nullable.GetUnderlyingType(one.Type) ?? one.Type)
            && (IsTenant || !IsSource(one));
        bool IsSource(EndpointParameter one) =>
            (one.Part == RequestPart.Header && names.Equals(one.Name, Key.Header))
            || (one.Part == RequestPart.Query && names.Equals(one.Name, Key.Query));
        return endpoint with
        {
            Parameters =
            [
                .. endpoint.Parameters.Select(one =>
                    IsCopy(one) ? one with { IsKeyCopy = true, IsOptional = true } : one
                ),
            ],
        };
    }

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

    /// <summary>Returns the request names that attributes give to parameters with the key's name.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = Kept)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = Kept)]
    private IEnumerable<string?> FindAliases(MethodInfo? method)
    {
        var all = new List<(string? Name, ICustomAttributeProvider Declaration)>();
        foreach (var parameter in method?.GetParameters() ?? [])
        {
            all.Add((parameter.Name, parameter));
            if (
                parameter
                    .GetCustomAttributes()
                    .Any(one => one.GetType().FullName == ParameterGroup.Marker)
            )
            {
                foreach (var one in parameter.ParameterType.GetProperties())
                {
                    all.Add((one.Name, one));
                }

                foreach (
                    var one in parameter
                        .ParameterType.GetConstructors()
                        .SelectMany(one => one.GetParameters())
                )
                {
                    all.Add((one.Name, one));
                }
            }
        }

        return all.Where(one => Key.Name.Equals(one.Name, StringComparison.OrdinalIgnoreCase))
            .Select(one =>
                ParameterSource.Of(one.Declaration.GetCustomAttributes(inherit: true))?.Name
            );
    }
}
