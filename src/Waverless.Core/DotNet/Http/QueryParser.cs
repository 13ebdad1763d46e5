using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;

namespace Waverless.Runtime;

/// <summary>Parses a string from a request, such as a query parameter. For generated code.</summary>
/// <typeparam name="T">Type of the value.</typeparam>
/// <param name="text">The string.</param>
/// <param name="value">The value, if the string is valid.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public delegate bool QueryParser<T>(string text, [MaybeNullWhen(false)] out T value);
