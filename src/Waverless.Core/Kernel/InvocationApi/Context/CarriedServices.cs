namespace Waverless.Invocations;

/// <summary>Copies values from the scoped services of a caller to those of a function. Thread-safe.</summary>
/// <remarks>The values are encoded as a query string, which is stored with events.</remarks>
internal sealed class CarriedServices(IEnumerable<CarriedService> services)
{
    /// <summary>Maximum length of all encoded values together, in characters.</summary>
    public const int CharsMax = 2048;

    /// <summary>Returns whether a value is declared. The case of its name is ignored.</summary>
    public bool Contains(string name) =>
        services.Any(one => one.Name.Equals(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the values in a scope, or else the inherited ones. Null if there are none.</summary>
    /// <exception cref="InvalidOperationException">The values are too long.</exception>
    public string? Read(IServiceProvider scope, string? inherited = null)
    {
        List<string> pairs = [.. inherited?.Split('&') ?? []];
        foreach (var service in services)
        {
            if (service.Get(scope) is { } value)
            {
                var prefix = PrefixOf(service);
                pairs.RemoveAll(pair => pair.StartsWith(prefix, StringComparison.Ordinal));
                pairs.Add(prefix + Uri.EscapeDataString(value));
            }
        }

        var text = string.Join('&', pairs);
        return text.Length switch
        {
            0 => null,
            <= CharsMax => text,
            _ => throw new InvalidOperationException(
                $"The values of CarryScoped() have {text.Length} characters; expected at most {CharsMax}. "
                    + "Carry an id instead of the data."
            ),
        };
    }

    /// <summary>Sets the values in a new scope. Ignores values that this host has not declared.</summary>
    public void Write(IServiceProvider scope, string? values)
    {
        foreach (var (service, value) in Parse(values))
        {
            service.Set(scope, value);
        }
    }

    /// <summary>Sets the values again that a service keeps in an <see cref="AsyncLocal{T}"/>.</summary>
    public void Restore(IServiceProvider scope, string? values)
    {
        foreach (var (service, value) in Parse(values).Where(one => one.Service.Get(scope) is null))
        {
            service.Set(scope, value);
        }
    }

    /// <summary>Returns the name of a value that differs in a scope. Null if none differs.</summary>
    public string? FindChanged(IServiceProvider scope, string? values) =>
        Parse(values).FirstOrDefault(one => one.Service.Get(scope) != one.Value).Service?.Name;

    private IEnumerable<(CarriedService Service, string Value)> Parse(string? values) =>
        from pair in values?.Split('&') ?? []
        from service in services
        let prefix = PrefixOf(service)
        where pair.StartsWith(prefix, StringComparison.Ordinal)
        select (service, Uri.UnescapeDataString(pair[prefix.Length..]));

    private static string PrefixOf(CarriedService service) =>
        $"{Uri.EscapeDataString(service.Name)}=";
}

/// <summary>A value of a scoped service that functions receive from their callers.</summary>
/// <param name="Name">Name under which the value is stored.</param>
/// <param name="Get">Reads the value from a scope. Null if the value is not set.</param>
/// <param name="Set">Sets the value in a scope.</param>
internal sealed record CarriedService(
    string Name,
    Func<IServiceProvider, string?> Get,
    Action<IServiceProvider, string> Set
);
