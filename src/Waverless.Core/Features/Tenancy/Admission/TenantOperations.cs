using System.Text;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Tenancy;

/// <summary>Writes the operations of a commit that apply to one tenant.</summary>
internal static class TenantOperations
{
    extension(Commit commit)
    {
        /// <inheritdoc cref="CommitTag.TenantQuota"/>
        public void LimitTenant(string tenant, KeyPartitioner rules, AppQuota allowed) =>
            commit
                .Buffer.Begin(CommitTag.TenantQuota)
                .Bytes(Encoding.UTF8.GetBytes(tenant))
                .Bytes(rules.EncodedRules)
                .Number((ulong)Math.Max(0, allowed.Bytes ?? long.MaxValue))
                .Number((ulong)Math.Max(0, allowed.Keys ?? long.MaxValue));

        /// <inheritdoc cref="CommitTag.ForgetTenant"/>
        public void EraseTenant(ReadOnlySpan<byte> owner, ulong after, ulong until) =>
            commit.Buffer.Begin(CommitTag.ForgetTenant).Bytes(owner).Number(after).Number(until);
    }
}
