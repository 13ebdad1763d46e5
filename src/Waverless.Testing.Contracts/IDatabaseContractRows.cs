namespace Waverless.Testing.Contracts;

/// <summary>Accesses a table of the application for <see cref="DatabaseStorageContract"/>.</summary>
/// <remarks>Register it as a scoped service. The table must accept the same text in several rows.</remarks>
public interface IDatabaseContractRows
{
    /// <summary>Adds a row and saves it.</summary>
    /// <param name="text">At most 100 ASCII characters.</param>
    Task AddAsync(string text);

    /// <summary>Returns the texts of all committed rows, in any order.</summary>
    Task<string[]> ReadAsync();

    /// <summary>Runs host code in a transaction, and commits unless the code throws.</summary>
    /// <param name="work">Adds rows and enqueues work with the services of this scope.</param>
    Task RunInTransactionAsync(Func<Task> work);
}
