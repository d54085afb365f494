# The requests that AuthorizationAsKafkaIT sends to both brokers, in this order. Fields have the names of
# Kafka's message definitions; a field that a version lacks is left out.
#
# $topic, $id, $group, $txn  an existing and a missing resource, inside and outside the prefix "app-"
# $id:NAME                   the id of a topic
# $fresh                     a new name with the prefix "app-"
# $doomed, $doomedId         a topic that was created for this request
# $hmac                      the HMAC of a token that belongs to the user "prefixed"
#
# since, until               the versions to which the case applies
# newest: true               only the newest version, for requests that are costly or change much
# mask                       fields that differ for other reasons; only their being empty is compared
# denialsOnly: true          compares only which items were denied

- api: ApiVersions
  request: {clientSoftwareName: test, clientSoftwareVersion: "1"}
  mask: [apiKeys, supportedFeatures, finalizedFeatures, finalizedFeaturesEpoch]

# Listings come first, while both brokers have exactly the same resources.
- api: Metadata
  since: 1
  request: {topics: null, includeClusterAuthorizedOperations: true, includeTopicAuthorizedOperations: true}
- api: Metadata
  until: 0
  request: {topics: []}
- api: Metadata
  since: 4
  request: {topics: [{name: $topic}, {name: app-b}], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true}
- api: Metadata
  since: 12
  request: {topics: [{name: null, topicId: $id}], allowAutoTopicCreation: false, includeTopicAuthorizedOperations: true}
- api: Metadata
  request: {topics: [{name: app-a}, {name: secret-a}, {name: "not valid"}], allowAutoTopicCreation: true}
- api: DescribeTopicPartitions
  request: {topics: [], responsePartitionLimit: 100}
- api: DescribeTopicPartitions
  request: {topics: [], responsePartitionLimit: 1}
- api: DescribeTopicPartitions
  request: {topics: [{name: $topic}, {name: app-b}], responsePartitionLimit: 100}
- api: DescribeCluster
  request: {includeClusterAuthorizedOperations: true}
- api: ListGroups
  request: {}
- api: ListTransactions
  request: {}
- api: ListConfigResources
  request: {}
- api: DescribeAcls
  request: {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}
- api: DescribeAcls
  request: {resourceTypeFilter: 2, resourceNameFilter: app-a, patternTypeFilter: 2, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}
- api: DescribeDelegationToken
  request: {owners: null}
- api: DescribeDelegationToken
  request: {owners: []}
- api: DescribeDelegationToken
  request: {owners: [{principalType: User, principalName: prefixed}]}

# Records
- api: Produce
  request:
    acks: -1
    timeoutMs: 30000
    topicData:
      - {name: $topic, topicId: $id, partitionData: [{index: 0, records: plain}, {index: 7, records: plain}]}
      - {name: app-b, topicId: "$id:app-b", partitionData: [{index: 0, records: plain}]}
- api: Produce
  request:
    transactionalId: $txn
    acks: -1
    timeoutMs: 30000
    topicData: [{name: app-a, topicId: "$id:app-a", partitionData: [{index: 7, records: transactional}]}]
- api: Fetch
  request:
    sessionEpoch: -1
    maxBytes: 1
    topics: [{topic: $topic, topicId: $id, partitions: [{partition: 0, partitionMaxBytes: 1}, {partition: 7, partitionMaxBytes: 1}]}]
- api: Fetch
  request:
    replicaId: 5
    replicaState: {replicaId: 5}
    sessionEpoch: -1
    topics: [{topic: $topic, topicId: $id, partitions: [{partition: 7, partitionMaxBytes: 1}]}]
- api: ListOffsets
  request: {replicaId: -1, timeoutMs: 30000, topics: [{name: $topic, partitions: [{partitionIndex: 0, timestamp: -1}, {partitionIndex: 7, timestamp: -1}]}]}
- api: OffsetForLeaderEpoch
  request: {topics: [{topic: $topic, partitions: [{partition: 0, leaderEpoch: 0}]}]}
- api: DeleteRecords
  request: {timeoutMs: 30000, topics: [{name: $topic, partitions: [{partitionIndex: 0, offset: 0}]}]}

# Groups
- api: FindCoordinator
  request: {key: $group, coordinatorKeys: [$group, app-other]}
- api: FindCoordinator
  since: 1
  request: {keyType: 1, key: $txn, coordinatorKeys: [$txn, app-other]}
- api: DescribeGroups
  request: {groups: [$group, app-other], includeAuthorizedOperations: true}
- api: ConsumerGroupDescribe
  request: {groupIds: [app-consumers, app-consumers-of-secret, secret-consumers, app-other], includeAuthorizedOperations: true}
  mask: [members]
- api: StreamsGroupDescribe
  request: {groupIds: [app-streams, app-streams-of-secret, secret-streams, app-other], includeAuthorizedOperations: true}
  mask: [members]
- api: OffsetFetch
  request:
    groupId: app-group
    topics: [{name: $topic, partitionIndexes: [0]}]
    groups:
      - {groupId: app-group, topics: [{name: $topic, topicId: $id, partitionIndexes: [0]}]}
      - {groupId: secret-group, topics: [{name: app-b, topicId: "$id:app-b", partitionIndexes: [0]}]}
- api: OffsetFetch
  since: 2
  request: {groupId: $group, topics: null, groups: [{groupId: $group, topics: null}]}
- api: JoinGroup
  request: {groupId: $group, sessionTimeoutMs: 10000, rebalanceTimeoutMs: 10000, memberId: stranger, protocolType: consumer, protocols: [{name: range}]}
- api: SyncGroup
  request: {groupId: $group, generationId: 1, memberId: stranger, protocolType: consumer, protocolName: range}
- api: Heartbeat
  request: {groupId: $group, generationId: 1, memberId: stranger}
- api: LeaveGroup
  request: {groupId: $group, memberId: stranger, members: [{memberId: stranger}]}
- api: ConsumerGroupHeartbeat
  request: {groupId: app-consumers, memberId: stranger, memberEpoch: 5, subscribedTopicNames: [$topic]}
- api: ConsumerGroupHeartbeat
  request: {groupId: secret-consumers, memberId: stranger, memberEpoch: 5}
- api: StreamsGroupHeartbeat
  request: {groupId: $group, memberId: stranger, memberEpoch: 5}
- api: StreamsGroupHeartbeat
  # The group is of another type, so a member that passes the checks still does not join.
  request:
    {groupId: app-consumers, memberId: stranger, memberEpoch: 0, rebalanceTimeoutMs: 10000, processId: p, activeTasks: [], standbyTasks: [], warmupTasks: [],
     topology: {subtopologies: [{subtopologyId: "0", sourceTopics: [app-b], stateChangelogTopics: [{name: $topic}]}]}}
- api: StreamsGroupTopologyDescriptionUpdate
  request: {groupId: $group, memberId: stranger}
- api: OffsetCommit
  request: {groupId: app-group, generationIdOrMemberEpoch: -1, topics: [{name: $topic, topicId: $id, partitions: [{partitionIndex: 0, committedOffset: 1}, {partitionIndex: 7}]}]}
- api: OffsetCommit
  request: {groupId: $group, generationIdOrMemberEpoch: 5, memberId: stranger, topics: [{name: app-b, topicId: "$id:app-b", partitions: [{partitionIndex: 0}]}]}
- api: OffsetDelete
  request: {groupId: app-group, topics: [{name: $topic, partitions: [{partitionIndex: 0}]}]}
- api: OffsetDelete
  request: {groupId: $group, topics: [{name: app-b, partitions: [{partitionIndex: 0}]}]}
- api: DeleteGroups
  request: {groupsNames: [app-consumers, secret-consumers, app-other, secret-other]}

# Share groups. The state of the group "app-none" does not exist.
- api: FindCoordinator
  since: 6
  request: {keyType: 2, coordinatorKeys: ["app-queue:AAAAAAAAAAAAAAAAAAAAAg:0"]}
- api: ShareGroupHeartbeat
  request: {groupId: app-shares-of-app-a, memberId: stranger, memberEpoch: 5, subscribedTopicNames: [$topic]}
- api: ShareGroupHeartbeat
  request: {groupId: secret-queue, memberId: stranger, memberEpoch: 5}
- api: ShareGroupDescribe
  request: {groupIds: [app-shares-of-app-a, app-shares-of-secret-a, secret-queue, app-other], includeAuthorizedOperations: true}
  mask: [members, groupEpoch, assignmentEpoch]
- api: DescribeShareGroupOffsets
  request: {groups: [{groupId: app-queue, topics: [{topicName: $topic, partitions: [0]}]}, {groupId: secret-queue, topics: []}]}
  mask: [lag]
- api: DescribeShareGroupOffsets
  request: {groups: [{groupId: app-queue, topics: null}, {groupId: secret-queue, topics: null}]}
  mask: [lag]
- api: AlterShareGroupOffsets
  # Kafka also returns the id of a denied topic.
  request: {groupId: app-queue, topics: [{topicName: $topic, partitions: [{partitionIndex: 0}, {partitionIndex: 7}]}]}
  denialsOnly: true
- api: AlterShareGroupOffsets
  request: {groupId: secret-queue, topics: []}
- api: DeleteShareGroupOffsets
  request: {groupId: app-queue, topics: [{topicName: app-b}, {topicName: secret-missing}]}
- api: DeleteShareGroupOffsets
  request: {groupId: secret-queue, topics: []}
- api: ShareFetch
  request: {groupId: $group, memberId: AAAAAAAAAAAAAAAAAAAAAg, shareSessionEpoch: 5}
  denialsOnly: true
- api: ShareAcknowledge
  request: {groupId: $group, memberId: AAAAAAAAAAAAAAAAAAAAAg, shareSessionEpoch: 5}
  denialsOnly: true
- api: InitializeShareGroupState
  request: {groupId: app-none, topics: [{topicId: "$id:app-b", partitions: [{partition: 7}]}]}
- api: ReadShareGroupState
  request: {groupId: app-none, topics: [{topicId: "$id:app-b", partitions: [{partition: 0}]}]}
- api: WriteShareGroupState
  request: {groupId: app-none, topics: [{topicId: "$id:app-b", partitions: [{partition: 0}]}]}
- api: ReadShareGroupStateSummary
  request: {groupId: app-none, topics: [{topicId: "$id:app-b", partitions: [{partition: 0}]}]}
- api: DeleteShareGroupState
  request: {groupId: app-none, topics: [{topicId: "$id:app-b", partitions: [{partition: 0}]}]}

# Transactions. Producer 999999 does not exist.
- api: DescribeTransactions
  request: {transactionalIds: [$txn, app-other]}
- api: DescribeProducers
  request: {topics: [{name: $topic, partitionIndexes: [0]}, {name: "not valid", partitionIndexes: [0]}]}
- api: InitProducerId
  request: {transactionalId: null, transactionTimeoutMs: 1000}
- api: InitProducerId
  # The timeout is invalid, so a producer that passes the check does not fence the open transaction.
  request: {transactionalId: $txn, transactionTimeoutMs: -5}
- api: AddPartitionsToTxn
  request:
    v3AndBelowTransactionalId: $txn
    v3AndBelowProducerId: 999999
    v3AndBelowTopics: [{name: app-b, partitions: [0]}]
    transactions: [{transactionalId: $txn, producerId: 999999, topics: [{name: app-b, partitions: [0]}]}]
- api: AddPartitionsToTxn
  until: 3
  request: {v3AndBelowTransactionalId: app-txn, v3AndBelowProducerId: 999999, v3AndBelowTopics: [{name: $topic, partitions: [0]}, {name: app-b, partitions: [0]}]}
- api: AddOffsetsToTxn
  request: {transactionalId: $txn, producerId: 999999, groupId: app-group}
- api: AddOffsetsToTxn
  request: {transactionalId: app-txn, producerId: 999999, groupId: $group}
- api: TxnOffsetCommit
  request: {transactionalId: $txn, groupId: app-group, producerId: 999999, topics: [{name: app-b, topicId: "$id:app-b", partitions: [{partitionIndex: 7}]}]}
- api: TxnOffsetCommit
  request: {transactionalId: app-txn, groupId: $group, producerId: 999999, topics: [{name: app-b, topicId: "$id:app-b", partitions: [{partitionIndex: 7}]}]}
- api: TxnOffsetCommit
  request: {transactionalId: app-txn, groupId: app-group, producerId: 999999, topics: [{name: $topic, topicId: $id, partitions: [{partitionIndex: 0}]}]}
- api: EndTxn
  request: {transactionalId: $txn, producerId: 999999}
- api: WriteTxnMarkers
  request: {markers: [{producerId: 999999, topics: [{name: app-a, partitionIndexes: [7]}]}]}

# Configs. Resource types: 2 topic, 4 broker, 8 broker logger, 16 client metrics, 32 group.
- api: DescribeConfigs
  request:
    resources:
      - {resourceType: 2, resourceName: $topic, configurationKeys: [retention.ms]}
      - {resourceType: 32, resourceName: $group, configurationKeys: [consumer.heartbeat.interval.ms]}
  mask: [configs]
- api: DescribeConfigs
  request:
    resources:
      - {resourceType: 4, resourceName: "1", configurationKeys: [num.partitions]}
      - {resourceType: 8, resourceName: "2", configurationKeys: null}
      - {resourceType: 16, resourceName: metrics, configurationKeys: [interval.ms]}
  mask: [configs]
- api: AlterConfigs
  request:
    validateOnly: true
    resources:
      - {resourceType: 2, resourceName: $topic, configs: [{name: retention.ms, value: "1000"}]}
      - {resourceType: 32, resourceName: $group, configs: []}
- api: AlterConfigs
  request:
    validateOnly: true
    resources: [{resourceType: 4, resourceName: "1", configs: []}, {resourceType: 16, resourceName: metrics, configs: []}]
- api: IncrementalAlterConfigs
  request:
    validateOnly: true
    resources:
      - {resourceType: 2, resourceName: $topic, configs: [{name: retention.ms, value: "1000"}]}
      - {resourceType: 32, resourceName: $group, configs: []}
- api: IncrementalAlterConfigs
  request:
    validateOnly: true
    resources: [{resourceType: 4, resourceName: "1", configs: []}, {resourceType: 16, resourceName: metrics, configs: []}]
- api: IncrementalAlterConfigs
  # A broker in the JVM of a test does not alter log levels.
  request: {validateOnly: true, resources: [{resourceType: 8, resourceName: "1", configs: []}]}
  denialsOnly: true
- api: DescribeClientQuotas
  request: {components: []}
- api: AlterClientQuotas
  request: {validateOnly: true, entries: [{entity: [{entityType: user, entityName: u}], ops: [{key: producer_byte_rate, value: 1000}]}]}
- api: DescribeUserScramCredentials
  request: {users: [{name: u}]}
- api: AlterUserScramCredentials
  request: {deletions: [{name: u, mechanism: 1}]}

# The cluster
- api: DescribeLogDirs
  request: {topics: null}
  mask: [results]
- api: AlterReplicaLogDirs
  request: {dirs: [{path: /missing, topics: [{name: app-a, partitions: [0]}]}]}
- api: DescribeQuorum
  request: {topics: [{topicName: __cluster_metadata, partitions: [{partitionIndex: 0}]}]}
  mask: [topics, nodes]
- api: ElectLeaders
  request: {timeoutMs: 30000, topicPartitions: [{topic: app-a, partitions: [0]}, {topic: app-missing, partitions: [0]}]}
- api: AlterPartitionReassignments
  request: {timeoutMs: 30000, topics: [{name: app-a, partitions: [{partitionIndex: 0, replicas: null}]}]}
- api: ListPartitionReassignments
  request: {timeoutMs: 30000, topics: null}
- api: UpdateFeatures
  request: {timeoutMs: 30000, featureUpdates: [{feature: unknown.feature, maxVersionLevel: 1, upgradeType: 1}]}
- api: UnregisterBroker
  request: {brokerId: 99}
- api: UnregisterController
  request: {controllerId: 99}
- api: AddRaftVoter
  request: {clusterId: other, timeoutMs: 30000, voterId: 9}
- api: RemoveRaftVoter
  request: {clusterId: other, voterId: 9}

# ACLs. Resource types: 2 topic, 4 cluster. Pattern types: 3 literal, 4 prefixed.
- api: CreateAcls
  request:
    creations:
      - {resourceType: 2, resourceName: $fresh, resourcePatternType: 3, principal: "User:other", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 4, resourceName: other, resourcePatternType: 3, principal: "User:other", host: "*", operation: 7, permissionType: 3}
      - {resourceType: 2, resourceName: "", resourcePatternType: 4, principal: "User:other", host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: x, resourcePatternType: 3, principal: other, host: "*", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: x, resourcePatternType: 3, principal: "User:other", host: "", operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: x, resourcePatternType: 3, principal: "User:other", host: 10.0.0.0/99, operation: 3, permissionType: 3}
      - {resourceType: 2, resourceName: x, resourcePatternType: 3, principal: "User:other", host: 10.0.0.0/8, operation: 3, permissionType: 3}
- api: DeleteAcls
  request:
    filters:
      - {resourceTypeFilter: 1, resourceNameFilter: null, patternTypeFilter: 1, principalFilter: "User:other", hostFilter: null, operation: 1, permissionType: 1}
      - {resourceTypeFilter: 2, resourceNameFilter: x, patternTypeFilter: 3, principalFilter: "User:other", hostFilter: null, operation: 1, permissionType: 1}

# Delegation tokens
- api: RenewDelegationToken
  request: {hmac: $hmac, renewPeriodMs: 3600000}
- api: RenewDelegationToken
  request: {hmac: AAAA, renewPeriodMs: 3600000}
- api: ExpireDelegationToken
  request: {hmac: $hmac, expiryTimePeriodMs: 3600000}
- api: ExpireDelegationToken
  request: {hmac: AAAA, expiryTimePeriodMs: 3600000}
- api: CreateDelegationToken
  request: {maxLifetimeMs: -1}
- api: CreateDelegationToken
  since: 3
  request: {ownerPrincipalType: User, ownerPrincipalName: other, maxLifetimeMs: -1}
- api: CreateDelegationToken
  request: {renewers: [{principalType: Group, principalName: g}], maxLifetimeMs: -1}

# Topics
- api: CreatePartitions
  request: {validateOnly: true, timeoutMs: 30000, topics: [{name: $topic, count: 2, assignments: null}, {name: app-b, count: 2, assignments: null}]}
- api: CreateTopics
  request:
    validateOnly: true
    timeoutMs: 30000
    topics:
      - {name: $topic, numPartitions: 1, replicationFactor: 1}
      - {name: app-other, numPartitions: 1, replicationFactor: 1}
      - {name: __cluster_metadata, numPartitions: 1, replicationFactor: 1}
  mask: [configs, topicId]
- api: DeleteTopics
  request: {timeoutMs: 30000, topicNames: [app-missing, secret-missing], topics: [{name: app-missing}, {name: secret-missing}, {name: null, topicId: "$id:app-missing"}]}
- api: DeleteTopics
  since: 5
  request: {timeoutMs: 30000, topicNames: [$doomed], topics: [{name: $doomed}]}
- api: DeleteTopics
  since: 6
  request: {timeoutMs: 30000, topics: [{name: null, topicId: $doomedId}]}
- api: Metadata
  # Kafka responds before it has created the topic, and Tidelog afterwards.
  newest: true
  request: {topics: [{name: $fresh}], allowAutoTopicCreation: true}
  denialsOnly: true
