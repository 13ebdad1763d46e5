using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Serialization;

namespace Waverless.Runtime.Managed;

/// <summary>Finds the values of a function's input that its partition key names.</summary>
/// <param name="function">The function, with its bound parameters.</param>
/// <param name="host">Settings of the host's HTTP requests.</param>
internal sealed class PartitionKeyBinding(FunctionDeclaration function, HostJson host)
{
    private readonly PartitionByAttribute _key = function.Partition!.Key;

    private Type? Body => TypeOf(null, "");

    private bool IsTenant => function.Partition!.IsTenant;

    /// <summary>Sets the places of the key and of its copies.</summary>
    /// <exception cref="SignatureException">A trigger of the function cannot supply the key.</exception>
    public void Bind(PartitionKeySource source, Type? appKeyType)
    {
        var places = _key.Member is { } path ? [OfMember(path)] : FindByName().ToList();
        var type = places is [var first, ..] ? first.Type : typeof(string);
        PartitionKeyPlace? exclusive = _key switch
        {
            { Header: { } name } => new(
                KeyInputPart.Header,
                name,
                TypeOf(RequestPart.Header, name) ?? type
            ),
            { Query: { } name } => new(
                KeyInputPart.Query,
                name,
                TypeOf(RequestPart.Query, name) ?? type
            ),
            { Claim: { } name } => new(KeyInputPart.Claim, name, type),
            _ => null,
        };
        if (exclusive is not null)
        {
            places.Insert(0, exclusive with { IsExclusive = true });
        }

        places = places.ConvertAll(one =>
            one with
            {
                Type = _key.KeyType ?? one.Type,
                AppKeyType = appKeyType,
            }
        );
        (source.AppKeyType, source.IsAssigned) = (appKeyType, IsTenant);
        source.Places = Validate(places) is { } reason
            ? throw new SignatureException($"Its partition key '{_key.Name}' {reason}.")
            : [.. places];
        if (function.Partition!.HasCopies && places.Count > 0)
        {
            source.Copies = [.. FindCopies(places)];
            source.HasCopies = true;
            source.BindsPayload = Body is not null;
        }
    }

    private IEnumerable<PartitionKeyPlace> FindCopies(List<PartitionKeyPlace> places)
    {
        var key = places[0];
        var parameters =
            from one in function.Partition!.MarkCopies(function.Endpoint).Parameters
            where one.IsKeyCopy && one.Part != RequestPart.Form
            select key with
            {
                Part = one.Part switch
                {
                    RequestPart.Route => KeyInputPart.Route,
                    RequestPart.Header => KeyInputPart.Header,
                    _ => KeyInputPart.Query,
                },
                Name = one.Name,
                IsExclusive = false,
                Path = [],
            };

        // Text is compared as a value of the key's type.
        return parameters
            .Concat(places.Skip(IsTenant ? 0 : 1).Where(one => !one.IsComputed))
            .DistinctBy(one => (one.Part, one.Name))
            .Concat(
                places.Exists(one => one.Part == KeyInputPart.Payload) ? [] : FindInSubtypes(key)
            )
            .Select(one => one.Type == typeof(string) ? one with { Type = key.Type } : one);
    }

    private IEnumerable<PartitionKeyPlace> FindInSubtypes(PartitionKeyPlace key) =>
        from subtype in ContractOf(Body)?.PolymorphismOptions?.DerivedTypes ?? []
        let place = FindMember(subtype.DerivedType, _key.Name)
        where place is { IsComputed: false } && PartitionKeyPlace.Supports(place.Type)
        select place with
        {
            Type = _key.KeyType ?? place.Type,
            AppKeyType = key.AppKeyType,
        };

    private string? Validate(List<PartitionKeyPlace> places)
    {
        var manifest = function.Manifest;
        if (places.Find(one => !PartitionKeyPlace.Supports(one.Type)) is { } other)
        {
            return $"is {other} of type {other.Type.Name}; expected a string, an integer, a Guid, a "
                + "DateOnly or an enum, or a typed id. If its text is one of these, set the key type";
        }

        // A sender in .NET writes a computed property to the JSON, but a client can write any value.
        if (manifest.TakesRequests && places is [{ IsComputed: true } computed, ..])
        {
            return $"is {computed}, which a request cannot set; expected a property with a setter or a "
                + "constructor parameter";
        }

        if (IsTenant)
        {
            return null;
        }

        var mayInherit =
            !manifest.TakesRequests
            && (function.Partition!.IsOfClass || !manifest.Triggers.IsEmpty);
        if (places.Count == 0 && !mayInherit)
        {
            return "matches no route value, parameter or payload member; use the name that the request "
                + "has (a field is no member), or name the header, claim, query parameter or member "
                + "that contains the key";
        }

        var lacking = manifest.Http.FirstOrDefault(http =>
            http.Route is not null
            && !places.Exists(one =>
                one.Part switch
                {
                    KeyInputPart.Route => HasKey(http.Route),
                    KeyInputPart.Payload => http.Verb != HttpVerb.Get || HasBody(http.Route),
                    _ => true,
                }
            )
        );
        return lacking is null
            ? null
            : $"is missing from {lacking.Method} '{lacking.Route}'; add '{{{_key.Name}}}' to the route";
    }

    // A trigger without a list of methods has both GET and POST.
    private bool HasBody(string route) =>
        function.Manifest.Http.Any(http => http.Route == route && http.Verb != HttpVerb.Get);

    private IEnumerable<PartitionKeyPlace> FindByName()
    {
        var name = _key.Name;
        var payload = IsSame(function.PayloadName, name)
            ? OfMember(PartitionKeyPlace.WholePayload)
            : null;
        payload = FindMember(Body, name) ?? payload;
        if (function.Manifest.Http.Select(http => http.Route).FirstOrDefault(HasKey) is { } route)
        {
            var type = TypeOf(RequestPart.Route, name) ?? ConstraintIn(route) ?? payload?.Type;
            yield return new(KeyInputPart.Route, name, type ?? typeof(string));
        }

        if (TypeOf(RequestPart.Header, name) is { } header)
        {
            yield return new(KeyInputPart.Header, name, header);
        }

        if (function.Manifest.Traits.IsJob && TypeOf(RequestPart.Query, name) is { } argument)
        {
            // The parameters of a job are the members of its payload.
            yield return PartitionKeyPlace.OfMember(name) with
            {
                Type = argument,
            };
        }
        else if (TypeOf(RequestPart.Query, name) is { } query)
        {
            yield return new(KeyInputPart.Query, name, query);
        }
        else if (payload is { Path.IsEmpty: true } && !function.Manifest.IsWorkflow)
        {
            // A payload parameter of type string prefers the query parameter with its name.
            yield return new(KeyInputPart.Query, name, payload.Type);
        }

        if (payload is not null && !function.Manifest.IsStartedByKeysOnly)
        {
            yield return payload;
        }
    }

    private PartitionKeyPlace OfMember(string path)
    {
        if (path == PartitionKeyPlace.WholePayload)
        {
            var type = Body ?? TypeOf(RequestPart.Query, function.PayloadName);
            return new(
                KeyInputPart.Payload,
                path,
                type is null || PayloadTypes.IsPlain(type) ? typeof(string) : type
            );
        }

        return ContractOf(Body) is null
            ? PartitionKeyPlace.OfMember(path)
            : FindMember(Body, path)
                ?? throw new SignatureException(
                    $"Its partition key '{path}' is not a member of {Body!.Name}; expected a property "
                        + "of its JSON, not a field."
                );
    }

    private PartitionKeyPlace? FindMember(Type? type, string path)
    {
        var (names, isComputed) = (new List<string[]>(), false);
        foreach (var step in path.Split('.'))
        {
            var members =
                ContractOf(type)?.Properties.Where(one => one.Get is not null).ToList() ?? [];
            var member =
                members.Find(one => IsSame(NameOf(one), step))
                ?? members.Find(one => IsSame(one.Name, step));
            if (member is null)
            {
                return null;
            }

            isComputed |= member is { Set: null, AssociatedParameter: null };
            var others = members.Where(one => one != member).Select(one => one.Name);
            names.Add([.. JsonNamesOf(member).Except(others, StringComparer.OrdinalIgnoreCase)]);
            type = Nullable.GetUnderlyingType(member.PropertyType) ?? member.PropertyType;
        }

        return new(KeyInputPart.Payload, path, type!)
        {
            Path = [.. names],
            IsComputed = isComputed,
        };
    }

    /// <summary>Returns the names under which requests and messages can contain a member.</summary>
    private IEnumerable<string> JsonNamesOf(JsonPropertyInfo member) =>
        NameOf(member) is { } name
        && member.Name == (member.Options.PropertyNamingPolicy?.ConvertName(name) ?? name)
            ? JsonDialect
                .Policies.Append(host.Options?.PropertyNamingPolicy)
                .Select(policy => policy?.ConvertName(name) ?? name)
                .Prepend(member.Name)
            : [member.Name];

    private JsonTypeInfo? ContractOf(Type? type) =>
        type is not null
        && EndpointParameter.OfBody(type, isOptional: false).IsJson
        && function.Json?.Invoke() is { } options
        && options.TryGetTypeInfo(type, out var contract)
        && contract.Kind == JsonTypeInfoKind.Object
            ? contract
            : null;

    private Type? TypeOf(RequestPart? part, string? name) =>
        function
            .Endpoint.Parameters.FirstOrDefault(one => one.Part == part && IsSame(one.Name, name))
            ?.Type
            is { } type
            ? Nullable.GetUnderlyingType(type) ?? type
            : null;

    private Type? ConstraintIn(string route)
    {
        bool Has(string constraint) =>
            route.Contains($"{{{_key.Name}:{constraint}", StringComparison.OrdinalIgnoreCase);
        return Has("guid") ? typeof(Guid)
            : Has("int") || Has("long") ? typeof(long)
            : null;
    }

    private bool HasKey(string? route) =>
        route is not null
        && RouteSyntax.Read(route, out var names) is null
        && names.Exists(name => IsSame(name, _key.Name));

    private static string? NameOf(JsonPropertyInfo member) =>
        (member.AttributeProvider as MemberInfo)?.Name;

    private static bool IsSame(string? one, string? other) =>
        string.Equals(one, other, StringComparison.OrdinalIgnoreCase);
}
