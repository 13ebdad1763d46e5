using Waverless.Entities;
using Waverless.Functions;

namespace Waverless.Hosting.Entities.Declared;

[FormerMember("Gold", nameof(Premium))]
internal enum Tier
{
    Basic,
    Silver = 2,
    Premium = 1,
}

[Entity("client_{Id}")]
[FormerMember("Balance", nameof(Credit))]
[FormerMember("Name")]
internal sealed partial record Client(int Id, [property: Index] decimal Credit, Tier Tier);
