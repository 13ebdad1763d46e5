using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime;

public sealed partial class FunctionContext
{
    /// <summary>
    /// Reads several keys. All keys of a partition come from the same snapshot.
    /// </summary>
    /// <param name="keys">Keys declared with <c>Reads</c>.</param>
    /// <returns>The entries in the order of the keys. Null for keys that do not exist.</returns>
    /// <exception cref="InvocationRefusedException">
    /// A key is not declared, the function has read too many keys, or the store failed.
    /// </exception>
    public async ValueTask<IReadOnlyList<KvEntry?>> GetManyAsync(IReadOnlyCollection<KvKey> keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        await EnterGateAsync();
        try
        {
            return await _host.GetManyAsync(keys, WaitToken);
        }
        finally
        {
            _gate.Leave();
        }
    }

    /// <summary>Writes a batch without conditions, or throws.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The write failed for one of the reasons listed for <see cref="CommitAsync"/>.
    /// </exception>
    internal async ValueTask WriteAsync(KvBatch batch)
    {
        await EnterGateAsync();
        await CommitOneAsync(batch);
    }
}
