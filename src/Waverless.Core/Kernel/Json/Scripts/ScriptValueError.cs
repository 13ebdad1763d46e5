namespace Waverless.Serialization;

/// <summary>A script's value that its .NET type does not allow, although it can be read.</summary>
/// <param name="Path">JSON path of the value, which begins with <c>$</c>.</param>
/// <param name="UndefinedIn">The enum that lacks the value. Null if a required value is missing.</param>
internal sealed record ScriptValueError(string Path, Type? UndefinedIn = null)
{
    private string Member => Path.TrimStart('$', '.');

    /// <summary>Returns the error as a part of a sentence.</summary>
    public string Clause =>
        UndefinedIn is null ? $"the required member '{Member}' is missing or null"
        : Path == "$" ? $"the value is not defined in the enum {UndefinedIn.Name}"
        : $"the value of '{Member}' is not defined in the enum {UndefinedIn.Name}";

    /// <summary>Returns the error in a script's result, with its fix.</summary>
    public string OfResult =>
        UndefinedIn is not null
            ? $"T{Clause[1..]}. Return one of its values from the script, or read the value as a number."
        : Path == "$"
            ? "The script returned undefined. Return a value, or null if the type is nullable."
        : $"T{Clause[1..]}. Return the member from the script, or make it nullable or optional.";
}
