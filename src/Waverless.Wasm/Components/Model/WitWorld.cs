namespace Waverless.Wasm.Components.Model;

/// <summary>A set of interfaces, each declared when a component first uses it.</summary>
internal sealed class WitWorld
{
    private readonly Dictionary<
        string,
        (string Version, Lazy<WitInterface> Interface)
    > _interfaces = new(StringComparer.Ordinal);

    /// <summary>Names of the interfaces, without versions.</summary>
    internal IEnumerable<string> Names => _interfaces.Keys;

    internal WitInterface this[string name] => _interfaces[name].Interface.Value;

    /// <summary>Adds an interface.</summary>
    /// <param name="name">
    /// Name and the part of the version that must agree: <c>wasi:io/poll@0.2</c> serves 0.2.6, 0.2.0-draft
    /// and the name without a version.
    /// </param>
    /// <param name="declare">Declares the members.</param>
    internal void Add(string name, Action<WitInterface> declare)
    {
        var parts = name.Split('@');
        _interfaces.Add(parts[0], (parts[1], new(Declare)));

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
        return
            _interfaces.TryGetValue(parts[0], out var found)
            && (
                parts.Length == 1
                || $"{parts[1]}.".StartsWith($"{found.Version}.", StringComparison.Ordinal)
            )
            ? found.Interface.Value
            : null;
    }
}
