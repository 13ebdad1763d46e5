namespace Waverless.Generators.Models;

/// <summary>A class with <c>[FunctionClient]</c>.</summary>
/// <param name="Namespace">Namespace of the class. Empty for the global namespace.</param>
/// <param name="Name">Name of the class.</param>
/// <param name="Functions">Full name of the class with the functions, as C# code.</param>
/// <param name="Methods">Methods of the client.</param>
internal sealed record ClientModel(
    string Namespace,
    string Name,
    string Functions,
    EquatableArray<ClientMethod> Methods
)
{
    /// <summary>Methods for messages, jobs and workflows.</summary>
    public EquatableArray<DeferredMethod> Deferred { get; init; } = new([]);

    /// <summary>Whether the client gets <c>OutsideTransaction</c>. False if that name is taken.</summary>
    public bool CanLeave { get; init; }

    /// <summary>Full name of the class, as C# code.</summary>
    public string Type => Namespace.Length == 0 ? $"global::{Name}" : $"global::{Namespace}.{Name}";
}
