using Customer.Extensions;
using Waverless.EndToEnd.Guides;
using Waverless.Entities;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.EndToEnd.Entities;

public sealed class OwnExtensionTests
{
    [Fact]
    public void Imported_methods_of_a_user_win_over_later_methods_with_their_names()
    {
        var (store, context, member) = (
            (IKvStore)null!,
            (FunctionContext)null!,
            new Member(1, null)
        );
        string[] results =
        [
            store.TrySaveAsync(member),
            store.TryAddAsync(member),
            store.TryUpdateAsync(Member.KeyOf(1), old => old),
            context.TrySaveAsync(member, TimeSpan.Zero),
            default(ValueTask<CommitResult>).EnsureCommittedAsync(),
            default(EntityQuery<Member>)!.Where(_ => true),
        ];

        Assert.All(results, result => Assert.Equal("own", result));
    }
}
