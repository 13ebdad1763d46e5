namespace Waverless.Generators.Models;

/// <summary>A method of a generated client for a message, a job or a workflow.</summary>
/// <param name="Address">Address of the function.</param>
/// <param name="Summary">Documentation of the method.</param>
/// <param name="Result">Return type, as C# code.</param>
/// <param name="Name">Name of the method.</param>
/// <param name="Input">Type of the first parameter, which distinguishes overloads.</param>
/// <param name="Parameters">Declarations of the parameters, as C# code.</param>
/// <param name="Body">Expression that the method returns.</param>
internal sealed record DeferredMethod(
    string Address,
    string Summary,
    string Result,
    string Name,
    string Input,
    string Parameters,
    string Body
)
{
    /// <summary>Methods with equal signatures cannot be overloads in C#.</summary>
    public string Signature => $"{Name}({Input})";
}
