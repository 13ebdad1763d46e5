namespace Waverless.Generators.Models;

/// <summary>The result of reading a class with functions.</summary>
/// <param name="Set">The functions. Null if the class is invalid.</param>
/// <param name="Declared">Addresses of the functions and their source locations.</param>
/// <param name="Findings">Errors and warnings.</param>
internal sealed record ClassReadResult(
    FunctionSet? Set,
    EquatableArray<DeclaredAddress> Declared,
    EquatableArray<Finding> Findings
);
