namespace Waverless.Generators.Models;

/// <summary>A method of a generated function client.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Name">Name of the method.</param>
/// <param name="Result">Type of the value that the method returns, as C# code.</param>
/// <param name="Call">Name of the <c>FunctionCaller</c> method that the generated method calls.</param>
/// <param name="Json">
/// JSON type metadata of the returned value, as C# code. Null if the value is not JSON.
/// </param>
/// <param name="Parameters">Parameters of the method.</param>
internal sealed record ClientMethod(
    string Address,
    string Name,
    string Result,
    string Call,
    string? Json,
    EquatableArray<ClientParameter> Parameters
)
{
    /// <summary>
    /// Name and parameter types of the method. Methods with equal signatures cannot be overloads in C#.
    /// </summary>
    public string Signature => $"{Name}({string.Join(", ", Parameters.Select(one => one.Type))})";
}
