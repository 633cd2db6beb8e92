"""Trunks, rules and a failed call through the unmodified `livekit-api`. Prints what it found as JSON."""

import asyncio
import json
import sys

from livekit import api


async def manage(first: api.LiveKitAPI, second: api.LiveKitAPI) -> dict[str, object]:
    """Writes through one node and reads through another."""
    info = api.SIPInboundTrunkInfo(numbers=["+15550150"], auth_username="carrier", auth_password="k3Zq8Lw0-inbound")
    trunk = await first.sip.create_inbound_trunk(api.CreateSIPInboundTrunkRequest(trunk=info))
    await second.sip.update_inbound_trunk_fields(trunk.sip_trunk_id, numbers=api.ListUpdate(add=["+15550151"]))
    listed = await first.sip.list_inbound_trunk(api.ListSIPInboundTrunkRequest(trunk_ids=["ST_0", trunk.sip_trunk_id]))

    individual = api.SIPDispatchRule(dispatch_rule_individual=api.SIPDispatchRuleIndividual(room_prefix="call"))
    wanted = api.SIPDispatchRuleInfo(rule=individual, trunk_ids=[trunk.sip_trunk_id])
    rule = await second.sip.create_dispatch_rule(api.CreateSIPDispatchRuleRequest(dispatch_rule=wanted))
    rule.name = "support"
    await first.sip.update_dispatch_rule(rule.sip_dispatch_rule_id, rule)
    deletion = api.DeleteSIPDispatchRuleRequest(sip_dispatch_rule_id=rule.sip_dispatch_rule_id)
    deleted = await second.sip.delete_dispatch_rule(deletion)
    await first.sip.delete_trunk(api.DeleteSIPTrunkRequest(sip_trunk_id=trunk.sip_trunk_id))
    return {"numbers": [list(item.numbers) for item in listed.items], "rule": deleted.name}


async def dial(client: api.LiveKitAPI, trunk: str, number: str) -> dict[str, object]:
    request = api.CreateSIPParticipantRequest(
        sip_trunk_id=trunk, sip_call_to=number, room_name="dialled", wait_until_answered=True
    )
    request.ringing_timeout.FromSeconds(5)
    try:
        await client.sip.create_sip_participant(request)
    except api.SipCallError as error:
        return {"code": error.code, "status": error.sip_status_code}
    return {}


async def main(task: str, url: str, *arguments: str) -> None:
    async with api.LiveKitAPI(url) as client:
        if task == "dial":
            print(json.dumps(await dial(client, *arguments)))
            return
        async with api.LiveKitAPI(arguments[0]) as second:
            print(json.dumps(await manage(client, second)))


asyncio.run(main(*sys.argv[1:]))
