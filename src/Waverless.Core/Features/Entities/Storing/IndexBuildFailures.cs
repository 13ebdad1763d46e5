using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>Adds the entity's key to the exception of a migration, whose type callers may catch.</summary>
internal static class IndexBuildFailures
{
    private const string KeyName = "Waverless.EntityKey";

    public static T Read<T>(in KvEntry entry, Predicate<string>? isLeftover)
        where T : class, IEntity<T>
    {
        try
        {
            return T.Entity.Read(entry, isLeftover);
        }
        catch (Exception failure) when (failure is not System.Text.Json.JsonException)
        {
            failure.Data[KeyName] = entry.Key.ToString();
            throw;
        }
    }

    public static string Describe(Exception failure) =>
        failure.Data[KeyName] is string key
            ? $"The migration of the key '{key}' has failed. Correct the migration, or erase the key. "
                + failure.Message
            : failure.Message;
}
