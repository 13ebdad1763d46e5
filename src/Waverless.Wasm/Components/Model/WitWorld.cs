namespace Waverless.Wasm.Components.Model;

/// <summary>A set of interfaces, each declared when a component first uses it.</summary>
internal sealed class WitWorld
{
    private readonly Dictionary<string, List<Versioned>> _interfaces = new(StringComparer.Ordinal);

    /// <summary>Names of the interfaces, without versions.</summary>
    internal IEnumerable<string> Names => _interfaces.Keys;

    /// <summary>Returns an interface. A name without a version means the first one added.</summary>
    internal WitInterface this[string name] => Find(name) ?? throw new KeyNotFoundException(name);

    /// <summary>Adds an interface.</summary>
    /// <param name="name">
    /// Name and the part of the version that must agree: <c>wasi:io/poll@0.2</c> serves 0.2.6, 0.2.0-draft
    /// and the name without a version.
    /// </param>
    /// <param name="declare">Declares the members.</param>
    internal void Add(string name, Action<WitInterface> declare)
    {
        var parts = name.Split('@');
        _interfaces.TryAdd(parts[0], []);
        _interfaces[parts[0]].Add(new(parts[1], new(Declare)));

        WitInterface Declare()
        {
            var declared = new WitInterface(this, parts[0]);
            declare(declared);
            return declared;
        }
    }

    /// <summary>Returns the interface for the name of an import or export. Null if there is none.</summary>
    internal WitInterface? Find(string name)
    {
        var parts = name.Split('@');
        var found = _interfaces
            .GetValueOrDefault(parts[0])
            ?.Find(one =>
                parts.Length == 1
                || $"{parts[1]}.".StartsWith($"{one.Version}.", StringComparison.Ordinal)
            );
        return found?.Interface.Value;
    }

    private sealed record Versioned(string Version, Lazy<WitInterface> Interface);
}
