namespace Waverless.Generators.Models;

/// <summary>The parts of a function that only a method with <c>[Job]</c> has.</summary>
/// <param name="IsPublic">Whether other assemblies can call the method.</param>
/// <param name="Limit">Name of the limit that makes the job exclusive. Null if it is not exclusive.</param>
/// <param name="Parameters">The parameters whose arguments are stored.</param>
internal sealed record JobModel(
    bool IsPublic,
    string? Limit,
    EquatableArray<JobParameter> Parameters
)
{
    /// <summary>Whether an implementation or override of the method can be <c>async void</c>.</summary>
    public bool CanBeAsyncVoid { get; init; }
}

/// <summary>A parameter of a job whose argument is stored.</summary>
/// <param name="Name">Name of the parameter.</param>
/// <param name="Declaration">Declaration of the parameter, as C# code.</param>
/// <param name="Json">Expression for the JSON metadata of the parameter's type.</param>
internal sealed record JobParameter(string Name, string Declaration, string Json)
{
    /// <summary>Whether the argument is a stream, which is stored beside the JSON of the others.</summary>
    public bool IsStream { get; init; }
}
